#include "migration/agent.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <thread>

#include "base/text.h"
#include "client/swarm.h"
#include "client/system.h"
#include "migration/changes.h"
#include "migration/cutover.h"
#include "migration/docker_swarm.h"
#include "migration/expectations.h"
#include "migration/finish.h"
#include "migration/obstacles.h"
#include "migration/panal_return.h"
#include "migration/protocol.h"
#include "migration/rollback.h"
#include "migration/volume_data.h"
#include "model/docker_marker.h"
#include "sys/tls/sha256_digest.h"

namespace panal::migration {

namespace {

constexpr int kSilenceTimeoutMs = 60'000;
constexpr Duration kGuardInterval = 2s;

Result<Fd> lock_node(const Host& host) {
  constexpr const char* kPath = "/run/panal-migration.lock";
  Fd lock(::open(kPath, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return fail(sys_error(errno, "open", kPath));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  host.report("Waiting for the migration or rollback that is in progress");
  if (::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "flock", kPath));
  return lock;
}

// Brings an interrupted migration to an end, unless that depends on the first manager. Returns notes for the
// user.
Result<std::vector<std::string>> recover(const Host& host, bool may_use_old_copies) {
  TRY(auto journal, Journal::load());
  std::vector<std::string> no_notes;
  if (!journal || journal->phase == Phase::kMigrated) return no_notes;
  if (journal->phase == Phase::kFollowing && !has_first_manager_returned(*journal)) return no_notes;
  // At boot, a disk that is not mounted yet would look like one without data.
  TRYV(host.run({"require-mounts", journal->docker_root + "/volumes"}));
  if (journal->phase == Phase::kFinishing) {
    TRYV(host.run({"require-mounts", journal->data_root}));
    TRYV(finish_migration(host, *journal));
    return no_notes;
  }
  TRYV(check_docker_root(*journal));
  if (journal->phase == Phase::kResuming) return return_to_panal(host, *journal, kDefaultVerifyTimeout);
  host.report("Returning to Docker, because a migration or a rollback was interrupted");
  return Rollback(host, *journal, may_use_old_copies).run();
}

class Agent {
 public:
  explicit Agent(const Host& host) : host_(host) {}

  Result<Json> handle(const Json& request) {
    const Step step = parse_step(string_at(request, {"Step"}));
    switch (step) {
      case Step::kStatus:
        return status();
      case Step::kLock:
        return lock(request);
      case Step::kExamine:
        return examine(request);
      case Step::kListPurgeRisks:
        return encode(find_purge_risks(host_));
      case Step::kListRemovalEffects:
        return encode(list_removal_effects(host_));
      default:
        break;
    }
    if (cutover_)
      if (auto result = advance_cutover(step, request)) return std::move(*result);
    return handle_with_journal(step, request);
  }

 private:
  static Result<Json> done(const Result<>& result) { return result ? Result<Json>{} : fail(result.error()); }

  static Result<Json> encode(const Result<std::vector<std::string>>& lines) {
    if (!lines) return fail(lines.error());
    JsonArray array;
    for (const std::string& line : *lines) array.emplace_back(to_utf8(line));
    return array;
  }

  Result<Json> lock(const Json& request) {
    may_use_old_copies_ = bool_at(request, {"UseOldCopies"});
    TRY(lock_, lock_node(host_));
    TRY(const auto notes, recover(host_, may_use_old_copies_));
    for (const std::string& note : notes) host_.report(note);
    return status();
  }

  static Result<Json> status() {
    using enum MigrationState;
    TRY(const auto journal, Journal::load());
    if (!journal) return JsonObject{{"State", name_of(exists(kDockerDisabledFile) ? kFinished : kDocker)}};
    const bool is_migrated = journal->phase == Phase::kMigrated || journal->phase == Phase::kFollowing;
    return JsonObject{{"State", name_of(is_migrated ? kMigrated : kInterrupted)},
                      {"FirstManager", journal->is_follower() ? journal->first_manager : ""},
                      {"Hostname", journal->hostname},
                      {"IsManager", journal->is_manager},
                      {"ManagerCount", count_docker_managers(*journal)},
                      {"CanVerifyRollback", true},
                      {"SSHHosts", to_json(journal->ssh_hosts)},
                      {"RollbackDeadline", journal->rollback_deadline}};
  }

  Result<Json> examine(const Json& request) {
    Options options{.skip = strings_at(request, {"Skip"}),
                    .data_root = string_at(request, {"DataRoot"}),
                    .secrets = string_map_at(request, {"Secrets"})};
    TRY(Layout layout, read_layout(host_, options));
    TRY(const Json info, Host::connect(layout.journal.docker_socket).system().info());
    const std::string state = string_at(info, {"Swarm", "LocalNodeState"});
    if (state == "locked")
      return fail(Code::kUnavailable, "Docker's manager is locked: run 'docker swarm unlock'");
    if (state != "active" && state != "inactive")
      return fail(Code::kUnavailable,
                  "Docker's membership in its swarm is in the state " + state + ": see 'docker info'");
    if (state == "active" && bool_at(request, {"IsFirst"})) {
      if (!bool_at(info, {"Swarm", "ControlAvailable"}))
        return fail(Code::kConflict,
                    "this node is a worker: run the command on a manager, which migrates all nodes");
      options.scope = Scope::kSwarm;
    }
    layout.journal.hostname = string_at(info, {"Name"});
    layout.journal.is_manager = bool_at(info, {"Swarm", "ControlAvailable"});
    cutover_.emplace(host_, std::move(layout), std::move(options));
    TRY(const Report report, cutover_->examine());
    return encode_report(report);
  }

  // Returns nullopt for any other step.
  std::optional<Result<Json>> advance_cutover(Step step, const Json& request) {
    const Duration timeout(int_at(request, {"Timeout"}));
    switch (step) {
      case Step::kPrepare:
        return done(cutover_->prepare(request));
      case Step::kArm:
        return done(cutover_->arm());
      case Step::kStopContainers:
        return done(cutover_->stop_containers());
      case Step::kHasStaticOverlayAddress:
        return Json(cutover_->has_static_overlay_address());
      case Step::kSwitchEngines:
        return done(cutover_->switch_engines());
      case Step::kCreateSwarm:
        return cutover_->create_swarm();
      case Step::kJoinSwarm:
        return done(cutover_->join_swarm(string_at(request, {"Token"})));
      case Step::kCreateServices:
        return done(cutover_->create_services(object_at(request, {"RegistryAuth"})));
      case Step::kStartContainers:
        return done(cutover_->start_containers(timeout));
      case Step::kVerify:
        return done(cutover_->verify(timeout));
      default:
        return std::nullopt;
    }
  }

  Result<Json> handle_with_journal(Step step, const Json& request) {
    if (!rollback_) {
      TRY(journal_, Journal::load());
    }
    // A node without a journal has not begun, or has already completed these steps by itself.
    if (!journal_)
      return step == Step::kCommit ? fail(Code::kConflict, "this node has returned to Docker")
                                   : Result<Json>{};
    Journal& journal = *journal_;
    switch (step) {
      case Step::kCommit:
        return done(journal.advance(Phase::kMigrated));
      case Step::kListChanges:
        return describe_changes(request);
      case Step::kListLeftBehind:
        return describe_left_behind();
      case Step::kFinish:
        return done(finish());
      case Step::kFollow:
        return done(follow());
      default:
        break;
    }
    if (!rollback_) rollback_.emplace(host_, journal, may_use_old_copies_);
    return advance_rollback(step, request);
  }

  Result<Json> advance_rollback(Step step, const Json& request) {
    const Duration timeout(int_at(request, {"Timeout"}));
    switch (step) {
      case Step::kDecideRollback:
        return decide_rollback();
      case Step::kLeavePanal:
        return done(rollback_->leave_panal());
      case Step::kStartDocker:
        return done(rollback_->start_docker(string_at(request, {"UnlockKey"}), timeout));
      case Step::kResumeSwarm:
        return done(rollback_->resume_swarm());
      case Step::kCompleteRollback:
        return encode(rollback_->complete());
      case Step::kVerifyRollback:
        return encode(rollback_->verify(timeout));
      case Step::kCanReturnToPanal:
        return Json(can_return_to_panal(*journal_));
      case Step::kDecideReturnToPanal:
        return done(decide_return_to_panal(*journal_));
      case Step::kReturnToPanal:
        return encode(return_to_panal(host_, *journal_, timeout));
      default:
        return fail(Code::kUnsupported, "this release has no step " + string_at(request, {"Step"}));
    }
  }

  Result<> follow() {
    if (journal_->phase == Phase::kMigrated) TRYV(journal_->advance(Phase::kFollowing));
    TRYV(host_.run({"start-guard"}));
    return {};
  }

  // Returns the unlock key.
  Result<Json> decide_rollback() {
    if (cutover_) unlock_key_ = cutover_->unlock_key();
    if (journal_->phase == Phase::kMigrated) TRYV(host_.run({"start-guard"}));
    TRYV(rollback_->decide());
    return Json(unlock_key_);
  }

  // Panal has the same key as Docker, unless it has been rotated.
  Result<> find_unlock_key(const std::string& given) {
    // Only the first manager can check a key.
    if (journal_->is_follower()) unlock_key_ = given;
    if (journal_->unlock_key_digest.empty()) return {};
    unlock_key_ = given.empty() && host_.is_panal_responding()
                      ? host_.panal().swarm().unlock_key().value_or("")
                      : given;
    if (sha256_hex(unlock_key_) == journal_->unlock_key_digest) return {};
    return fail(Code::kConflict, "Docker's managers need the unlock key from before the migration: " +
                                     std::string(given.empty() ? "supply it with --unlock-key-file"
                                                               : "--unlock-key-file has another key"));
  }

  Result<Json> describe_changes(const Json& request) {
    const Scope scope = journal_->availability.empty() ? Scope::kHost : Scope::kSwarm;
    const auto panal = host_.is_panal_responding() ? read_inventory(host_.panal(), scope)
                                                   : fail(Code::kUnavailable, "its daemon does not respond");
    Inventory known = panal.value_or(Inventory{});
    if (!panal && scope == Scope::kSwarm && host_.is_panal_responding())
      known = read_inventory(host_.panal(), Scope::kHost).value_or(Inventory{});
    TRY(auto obstacles, find_obstacles(host_, *journal_, known, may_use_old_copies_));
    if (const auto found = find_unlock_key(string_at(request, {"UnlockKey"})); !found)
      obstacles.push_back(found.error().message);
    std::vector<std::string> changes;
    const auto add = [&changes](const Result<std::vector<std::string>>& listed) {
      if (listed)
        std::ranges::copy(*listed, std::back_inserter(changes));
      else
        changes.push_back("Panal cannot list the changes: " + listed.error().message);
    };
    add(panal ? list_changes(*panal) : fail(panal.error()));
    if (panal && !journal_->is_follower()) add(list_lost_features(host_.panal(), scope));
    if (const auto checked = host_.run({"check-installed-release"}); !checked)
      changes.push_back(checked.error().message);
    return JsonObject{
        {"Changes", to_json(changes)},
        {"Obstacles", to_json(obstacles)},
        {"DataLocations", describe_data_locations(*journal_, known)},
        {"HasFirstManagerReturned", journal_->is_follower() && has_first_manager_returned(*journal_)}};
  }

  Result<Json> describe_left_behind() {
    TRYV(prepare_finish(host_, *journal_));
    Json objects = to_json(std::vector(journal_->skipped.begin(), journal_->skipped.end()));
    return JsonObject{{"Objects", std::move(objects)}};
  }

  Result<> finish() {
    TRY(const HostSurvey before, prepare_finish(host_, *journal_));
    // A lost disk must not keep the migration from ending.
    if (!check_docker_root(*journal_))
      host_.report("WARNING: " + journal_->docker_root +
                   " does not have Docker's data. If its disk is not mounted, the data stays there.");
    TRYV(finish_migration(host_, *journal_));
    return verify_finish(host_, *journal_, before);
  }

  const Host& host_;
  Fd lock_;
  bool may_use_old_copies_ = false;
  std::string unlock_key_;  // of Docker's swarm
  std::optional<Cutover> cutover_;
  std::optional<Journal> journal_;  // The cutover has its own, and saves each change.
  std::optional<Rollback> rollback_;
};

// Returns nullopt at the end of the input, or after a silence.
std::optional<std::string> read_request(std::string& buffer) {
  for (;;) {
    buffer.erase(0, buffer.find_first_not_of('\n'));
    if (const size_t end = buffer.find('\n'); end != std::string::npos) {
      std::string line = buffer.substr(0, end);
      buffer.erase(0, end);
      return line;
    }
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN};
    std::array<char, 65536> chunk;
    const ssize_t size =
        ::poll(&input, 1, kSilenceTimeoutMs) > 0 ? ::read(STDIN_FILENO, chunk.data(), chunk.size()) : 0;
    if (size <= 0) return std::nullopt;
    buffer.append(chunk.data(), static_cast<size_t>(size));
  }
}

void prepare_process() {
  ::umask(022);
  ::signal(SIGHUP, SIG_IGN);
  // The memory holds secrets, and each container needs a connection.
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = std::min<rlim_t>(files.rlim_max, 65536);
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
}

}  // namespace

int run_agent(const std::string& bin_dir) {
  prepare_process();
  // If the command is gone, the next read notices it.
  const auto send = [](const char* key, const Json& value) {
    (void)write_all(STDOUT_FILENO, "\n" + dump(JsonObject{{key, value}}) + "\n");
  };
  const Host host(bin_dir, [&send](const std::string& text) { send("Progress", Json(to_utf8(text))); });
  Agent agent(host);
  std::string buffer;
  while (const auto line = read_request(buffer)) {
    const auto request = parse_json(*line);
    const auto result = request ? agent.handle(*request) : request;
    if (result)
      send("Result", *result);
    else
      send("Error", Json(to_utf8(result.error().message)));
  }
  return 0;
}

int run_guard(const std::string& bin_dir) {
  prepare_process();
  const Progress print = [](const std::string& text) { (void)write_all(STDOUT_FILENO, text + "\n"); };
  const Host host(bin_dir, print);
  for (;; std::this_thread::sleep_for(kGuardInterval)) {
    const auto lock = lock_node(host);
    const auto notes = lock ? recover(host, /*may_use_old_copies=*/false) : fail(lock.error());
    if (!notes) print("The step has failed, and will be repeated: " + notes.error().message);
    if (!notes) continue;
    std::ranges::for_each(*notes, print);
    if (const auto journal = Journal::load(); journal && (!*journal || (*journal)->phase == Phase::kMigrated))
      return 0;
  }
}

}  // namespace panal::migration
