#include "recovery/storage/repository.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "io/restic_extensions.h"
#include "model/release.h"

namespace panal {

static constexpr Duration kTargetResponseTimeout = 30s;
// `ufw limit` refuses the sixth connection within 30 seconds, and also counts those that it refuses.
static constexpr Duration kSshRateLimitWait = 31s;
static constexpr size_t kMaxSnapshotListBytes = 16 << 20, kKeptOutputBytes = 8 << 10;
static constexpr const char* kLearnedHostsFile = "/known_hosts";
static constexpr const char* kManifestDirSuffix = ".manifests";

static Sink collect_into(std::string& text, size_t limit_bytes) {
  return [&text, limit_bytes](std::string_view data) -> Task<Result<>> {
    if (text.size() + data.size() > limit_bytes)
      co_return fail(Code::kTooLarge,
                     "restic's output exceeds " + human_size(static_cast<double>(limit_bytes)));
    text += data;
    co_return Result<>{};
  };
}

static Sink keep_end_in(std::string& text) {
  return [&text](std::string_view data) -> Task<Result<>> {
    text += data;
    if (text.size() > kKeptOutputBytes) text.erase(0, text.size() - kKeptOutputBytes);
    co_return Result<>{};
  };
}

static Task<Result<>> discard_output(std::string_view) { co_return Result<>{}; }

Result<> Repository::check_name() const {
  if (!is_valid_name(access_.name)) return fail(Code::kInvalid, "invalid name of a repository");
  return {};
}

std::string Repository::manifest_dir() const { return cache_dir() + kManifestDirSuffix; }

// ---- Running restic

// Adds the repository and its credentials to the job.
Result<ResticJob> Repository::complete(ResticJob job) const {
  TRYV(check_name());
  const BackupTarget& target = access_.target;
  job.hostname = access_.writer;
  job.cache_dir = cache_dir();
  TRYV(host_.files.make_dirs(job.cache_dir));
  job.env = target.env;
  job.env["RESTIC_PASSWORD"] = access_.password;
  job.env["RESTIC_REPOSITORY"] =
      target.is_directory() ? kResticRepositoryDir : repository_url(target, access_.name);
  if (target.is_directory()) job.target_dir = target.url;
  job.repository = access_.name;
  if (!target.is_sftp()) return job;

  const bool learns_host = target.known_hosts.empty();
  if (learns_host) TRYV(host_.files.write_file(job.cache_dir + kLearnedHostsFile, ""));
  job.files["ssh_key"] = target.ssh_key;
  job.files["known_hosts"] = target.known_hosts;
  job.ssh_config = fmt::format(
      "IdentityFile {}/ssh_key\nUserKnownHostsFile {}{}\nStrictHostKeyChecking {}\nUpdateHostKeys no\n"
      "BatchMode yes\nConnectTimeout 20\nServerAliveInterval 30\nLogLevel ERROR\n",
      kResticFilesDir, learns_host ? kResticCacheDir : kResticFilesDir, kLearnedHostsFile,
      learns_host ? "accept-new" : "yes");
  return job;
}

std::string Repository::learned_host_key() const {
  return host_.files.read_file(cache_dir() + kLearnedHostsFile, kMaxCredentialsBytes).value_or("");
}

// Each run of restic is a new connection, which has done nothing if it is refused.
template <class T>
static Task<Result<T>> outlast_rate_limit(Loop& loop, const RepositoryAccess& access, CancelToken& cancel,
                                          std::function<Task<Result<T>>()> connect) {
  // A server that has never responded probably has another address. The others are read after the index, so
  // their server is up, and the nodes behind one router share its limit.
  const int retry_count = access.target.known_hosts.empty() ? 0 : access.name == kIndexRepository ? 2 : 4;
  for (int count = 0;; ++count) {
    Result<T> result = co_await connect();
    if (result || !result.error().is(kSshRefused)) co_return result;
    if (count == retry_count)
      co_return fail(Code::kUnavailable,
                     result.error().message +
                         " (if the server limits the rate of connections, as with \"ufw limit\", exempt "
                         "these machines)");
    if (!co_await sleep_unless_cancelled(loop, kSshRateLimitWait, cancel))
      co_return fail(Code::kCancelled, "the operation was interrupted");
  }
}

Task<Result<>> Repository::run(ResticJob job, Sink output, Producer input) {
  co_return co_await outlast_rate_limit<void>(host_.loop, access_, *cancel_,
                                              [&] { return run_once(job, output, input); });
}

Task<Result<>> Repository::run_once(ResticJob job, Sink output, Producer input) {
  CO_TRY(job, complete(std::move(job)));
  const Consumer restic = [&](Source source) { return host_.host.run_restic(job, source, output, cancel_); };
  const auto result = co_await (input ? run_pipe(host_.loop, input, restic) : restic(nullptr));
  if (result) co_return result;
  if (cancel_->is_cancelled()) co_return fail(Code::kCancelled, "the operation was interrupted");
  restic_errors_ = result.error().message;
  co_return fail(explain_restic_error(result.error()));
}

// For a command that locks the repository. The leader runs one such command at a time, so a conflicting lock
// of one of its jobs is left from a killed one. restic itself decides whether anyone else's lock is stale.
Task<Result<>> Repository::run_locked(ResticJob job, Sink output, Producer input) {
  const auto result = co_await run(job, output, input);
  if (result || !result.error().is(kRepositoryLocked)) co_return result;
  ResticJob unlock{.args = {"unlock"}};
  const auto holds_lock = [&result](const std::string& host) {
    return result.error().message.contains(" on " + host + " ");
  };
  if (holds_lock(access_.writer) || std::ranges::any_of(access_.former_hosts, holds_lock))
    unlock.args.emplace_back("--remove-all");
  CO_TRYV(co_await run(std::move(unlock), discard_output));
  co_return co_await run(std::move(job), std::move(output), std::move(input));
}

// restic retries an unreachable target for up to 15 minutes.
static Task<Result<std::string>> run_with_timeout(const ResticHost& host, ResticJob job,
                                                  CancelToken& cancel) {
  const auto stop = std::make_shared<CancelToken>();
  cancel.on_cancel(stop.get(), [stop] { stop->cancel(); });
  const TimerId timer = host.loop.call_after(kTargetResponseTimeout, [stop] { stop->cancel(); });
  std::string output;
  const auto result = co_await host.host.run_restic(std::move(job), /*input=*/nullptr,
                                                    collect_into(output, kMaxSnapshotListBytes), stop);
  host.loop.cancel(timer);
  cancel.remove_callback(stop.get());
  if (result) co_return output;
  if (cancel.is_cancelled()) co_return fail(Code::kCancelled, "the operation was interrupted");
  if (result.error().is(kUnresponsiveShare)) co_return fail(result.error());
  const bool has_message = !result.error().message.starts_with("panal-unpack exited");
  if (stop->is_cancelled() && !has_message) co_return fail(Code::kTimeout, "the target does not respond");
  co_return fail(explain_restic_error(result.error()));
}

Task<Result<std::string>> Repository::run_briefly(ResticJob job) {
  CO_TRY(job, complete(std::move(job)));
  co_return co_await outlast_rate_limit<std::string>(host_.loop, access_, *cancel_,
                                                     [&] { return run_with_timeout(host_, job, *cancel_); });
}

// ---- Commands

Task<Result<std::vector<ResticSnapshot>>> Repository::list() {
  CO_TRY(const std::string output, co_await run_briefly({.args = {"snapshots", "--no-lock", "--json"}}));
  co_return parse_snapshots(output);
}

Task<bool> Repository::saves_unusual_links() {
  const std::string output = (co_await run_briefly({.args = {"version"}})).value_or("");
  const auto words = split(output, ' ');
  co_return words.size() > 1 && parse_release(words[1]) >= Release{0, 16, 0};
}

Task<Result<std::vector<ResticSnapshot>>> Repository::create_if_missing() {
  auto snapshots = co_await list();
  if (snapshots || !snapshots.error().is(kRepositoryMissing)) co_return snapshots;
  CO_TRYV(co_await run_briefly({.args = {"init"}, .creates_repository = true}));
  co_return std::vector<ResticSnapshot>();
}

Task<Result<>> Repository::find(std::set<std::string> snapshots) {
  const auto listed = co_await list();
  if (!listed && listed.error().is(kRepositoryMissing))
    co_return fail(Code::kNotFound, "the repository " + access_.name + " does not exist");
  CO_TRYV(Result(listed));
  for (const std::string& id : snapshots)
    if (!is_snapshot_id(id) || std::ranges::none_of(*listed, [&id](const ResticSnapshot& other) {
          return other.id.starts_with(id);
        }))
      co_return fail(Code::kNotFound, "its copy is missing from the repository " + access_.name);
  co_return Result<>{};
}

// Returns nothing if each entry that a backup has skipped was removed or replaced since `started`.
static Task<std::string> describe_unreadable(BackupHost& host, std::vector<SkippedEntry> skipped,
                                             std::string dir, WallTime started) {
  for (const SkippedEntry& entry : skipped) {
    // An error such as EIO is no less real in a file that changes.
    const WallTime since = entry.error.empty() ? started : WallTime::max();
    if (!entry.path.empty() && co_await host.is_gone_or_changed(dir + entry.path, since)) continue;
    co_return fmt::format("its copy lacks what cannot be read{}{}",
                          entry.path.empty() ? "" : ", such as ." + entry.path,
                          entry.error.empty() ? "" : " (" + entry.error + ")");
  }
  co_return "";
}

Task<Result<BackupCopy>> Repository::add(ResticJob job, Producer input) {
  job.args.insert(job.args.begin(), {"backup", "--json", "--quiet"});
  std::string output;
  const WallTime started = host_.loop.wall_now();
  const auto added = co_await run_locked(job, keep_end_in(output), std::move(input));
  auto copy = parse_backup_summary(output);
  if (added) co_return copy;
  if (!copy || job.source_dir.empty() || cancel_->is_cancelled()) co_return fail(added.error());

  copy->flaw = co_await describe_unreadable(host_.host, parse_skipped_entries(restic_errors_), job.source_dir,
                                            started);
  // It would look as if the item had been emptied.
  if (!copy->flaw.empty() && copy->size_bytes == 0) co_return fail(added.error());
  co_return copy;
}

// By itself, restic would choose the latest snapshot, which may be that of an interrupted backup.
static std::string parent_flag(const std::string& parent) {
  return parent.empty() ? "--force" : "--parent=" + parent;
}

Task<Result<BackupCopy>> Repository::add_live_directory(std::string dir, std::string parent,
                                                        std::vector<std::string> excluded_patterns) {
  ResticJob job{.args = {parent_flag(parent), "--tag", kLiveSnapshotTag, kResticDataDir},
                .source_dir = std::move(dir),
                .refuses_linked_source = true};
  for (const std::string& pattern : excluded_patterns)
    job.args.push_back(fmt::format("--exclude={}/{}", kResticDataDir, pattern));
  return add(std::move(job));
}

Task<Result<BackupCopy>> Repository::add_clone(std::string dir, std::string parent) {
  return add({.args = {parent_flag(parent), "--ignore-inode", kResticDataDir}, .source_dir = std::move(dir)});
}

Task<Result<BackupCopy>> Repository::add_files(std::map<std::string, std::string> files,
                                               std::vector<std::string> tags, std::string host_name) {
  ResticJob job{.args = {"--force", "--host", std::move(host_name), "--tag", join(tags, ","),
                         fmt::format("{}/backup", kResticFilesDir)}};
  for (auto& [name, content] : files) job.files["backup/" + name] = std::move(content);
  CO_TRY(BackupCopy copy, co_await add(std::move(job)));
  co_await change_reserve(kCreateReserveCommand);
  co_return copy;
}

Task<Result<BackupCopy>> Repository::add_stream(std::string file_name, Producer producer) {
  return add({.args = {"--stdin", "--stdin-filename", std::move(file_name)}}, std::move(producer));
}

// Returns a warning if nothing has failed but extended attributes.
Task<Result<std::string>> Repository::restore(ResticJob job) {
  RestoreErrors errors;
  const Sink collect = [&errors](std::string_view data) -> Task<Result<>> {
    errors.append(data);
    co_return Result<>{};
  };
  job.sends_errors_to_output = true;
  const auto restored = co_await run_once(std::move(job), collect, /*input=*/nullptr);
  if (restored) co_return errors.describe_attributes();
  if (cancel_->is_cancelled() || errors.other_lines().empty()) co_return fail(restored.error());
  if (errors.are_all_about_attributes()) co_return errors.describe_attributes();
  co_return fail(explain_restic_error({restored.error().code, errors.other_lines()}));
}

Task<Result<>> Repository::restore_and_sync(ResticJob job) {
  job.refuses_linked_source = refuses_linked_destinations;
  job.args.insert(job.args.begin(), {"restore", "--quiet", "--no-lock"});
  job.args.emplace_back("--sparse");
  const auto run_restore = [&] {
    return outlast_rate_limit<std::string>(host_.loop, access_, *cancel_, [&] { return restore(job); });
  };
  auto warning = co_await run_restore();
  // Release 0.14 cannot restore holes.
  if (!warning && warning.error().is(kUnknownResticFlag)) {
    job.args.pop_back();
    warning = co_await run_restore();
  }
  CO_TRY(extract_warning_, std::move(warning));

  // Where panal-unpack cannot set a file's attributes for it, restic gives up at the first failure. From
  // release 0.18, it can add those that the sandbox may set, and downloads nothing again.
  if (!extract_warning_.empty()) {
    for (const char* pattern : {"user.*", "system.posix_acl_*", "security.capability"})
      job.args.push_back(fmt::format("--include-xattr={}", pattern));
    const auto repeated = co_await run_restore();
    if (!repeated && !repeated.error().is(kUnknownResticFlag)) co_return fail(repeated.error());
  }
  co_return co_await host_.host.sync_file_system(job.destination_dir);
}

static std::string exclude_flag(const std::string& path) {
  std::string flag = fmt::format("--exclude={}/", kResticDataDir);
  for (const char c : clean_path(path)) {
    if (std::string_view("\\[]*?").contains(c)) flag += '\\';
    flag += c;
  }
  return flag;
}

Task<Result<>> Repository::extract(std::string snapshot, std::string dir, std::vector<std::string> excluded) {
  ResticJob job{.args = {"--target", kResticRestoreDir, std::move(snapshot)},
                .destination_dir = std::move(dir)};
  for (const std::string& path : excluded) job.args.push_back(exclude_flag(path));
  return restore_and_sync(std::move(job));
}

static Result<> move_restored_file(HostFiles& files, const std::string& from, const std::string& to) {
  TRY(const FileInfo info, files.stat(from, HostFiles::Symlink::kNoFollow));
  if (!info.is_regular()) return fail(Code::kInvalid, "the copy of " + to + " is not a regular file");
  if (files.stat(to, HostFiles::Symlink::kNoFollow))
    return fail(Code::kConflict, "the file " + to + " exists: move it away");
  return files.rename(from, to);
}

// restic gets a directory of its own, so that it does not see the file's neighbors.
Task<Result<>> Repository::extract_file(std::string snapshot, std::string path) {
  const std::string parent = path.substr(0, std::max<size_t>(path.rfind('/'), 1));
  const std::string staged = parent + "/.panal-restore-" + host_.sha256_hex(path).substr(0, 12);
  const auto remove_staged = [](HostFiles& files, const std::string& dir) {
    return files.exists(dir) ? files.remove_tree(dir) : Result<>{};
  };
  const auto create_staged = [parent, remove_staged](HostFiles& files, const std::string& dir) -> Result<> {
    if (!files.exists(parent)) TRYV(files.make_dirs(parent, 0755));
    TRYV(remove_staged(files, dir));
    return files.make_dirs(dir);
  };
  CO_TRYV(co_await host_.shares.access(UserPath(staged), create_staged));

  Result<> result = co_await restore_and_sync(
      {.args = {"--target", std::string(kResticRestoreDir) + kResticDataDir, snapshot},
       .destination_dir = staged});
  const auto move = [staged](HostFiles& files, const std::string& to) {
    return move_restored_file(files, staged + kResticDataDir, to);
  };
  if (result) result = co_await host_.shares.access(UserPath(path), move);
  (void)co_await host_.shares.access(UserPath(staged), remove_staged);  // The next restore removes it, too.
  CO_TRYV(std::move(result));
  co_return co_await host_.host.sync_file_system(parent);
}

Task<Result<>> Repository::dump(std::string snapshot, std::string path, Sink sink) {
  return run({.args = {"dump", "--no-lock", std::move(snapshot), std::move(path)}}, std::move(sink));
}

Task<Result<std::string>> Repository::read(std::string snapshot, std::string path, size_t limit_bytes) {
  std::string text;
  CO_TRYV(co_await dump(std::move(snapshot), std::move(path), collect_into(text, limit_bytes)));
  co_return text;
}

// A backup does not need the reserve, and a removal reports that it lacks space.
Task<void> Repository::change_reserve(const char* command) {
  if (!access_.target.is_directory() && !access_.target.is_sftp()) co_return;
  Repository index(host_, {.target = access_.target, .name = kIndexRepository, .writer = access_.writer},
                   cancel_);
  (void)co_await index.run({.args = {command}}, discard_output);
}

// A prune copies what is needed from partly used packs before it deletes any, so the first one copies
// nothing. Each also deletes what a failed one has written.
Task<Result<>> Repository::remove_with_little_space(std::vector<std::string> snapshots) {
  const auto prune = [this](const char* limit) {
    return run_locked({.args = {"prune", "--max-repack-size", limit}}, discard_output);
  };
  if (!snapshots.empty()) {
    snapshots.insert(snapshots.begin(), "forget");
    CO_TRYV(co_await run_locked({.args = std::move(snapshots)}, discard_output));
  }
  CO_TRYV(co_await prune("1"));
  Result<> pruned;
  for (const char* limit : {"1T", "1G", "32M", "1"}) {
    pruned = co_await prune(limit);
    if (pruned || !pruned.error().is(kTargetFull)) break;
  }
  co_return pruned;
}

Task<Result<>> Repository::remove(std::vector<std::string> snapshots) {
  ResticJob job{.args = {"prune"}};
  if (!snapshots.empty()) job.args = {"forget", "--prune"};
  job.args.insert(job.args.end(), snapshots.begin(), snapshots.end());
  Result<> removed = co_await run_locked(std::move(job), discard_output);
  if (removed || !removed.error().is(kTargetFull)) co_return removed;

  co_await change_reserve(kRemoveReserveCommand);
  removed = co_await remove_with_little_space(std::move(snapshots));
  if (removed)
    co_await change_reserve(kCreateReserveCommand);
  else if (removed.error().is(kTargetFull))
    removed.error().message = fmt::format(
        "the target is too full to delete anything, because restic first writes a lock and an index: raise "
        "its quota by 100 MB, or delete as much there outside {}, and try again ({})",
        access_.target.url, removed.error().message);
  co_return removed;
}

Task<Result<>> Repository::check(int percent_of_data) {
  ResticJob job{.args = {"check", fmt::format("--read-data-subset={}%", percent_of_data)}};
  const auto checked = co_await run_locked(job, discard_output);
  if (checked || !checked.error().is(kTargetFull)) co_return checked;
  // A failed check would prevent the expiry that makes room for the lock.
  job.args.emplace_back("--no-lock");
  co_return co_await run(std::move(job), discard_output);
}

Task<void> remove_other_caches(const ResticHost& host, std::vector<std::string> repositories) {
  for (const std::string& name : host.files.list_dir_or_empty(host.cache_dir)) {
    const std::string owner = name.substr(0, name.rfind(kManifestDirSuffix));
    if (owner == kIndexRepository || owner.starts_with(kProjectFilesPrefix) ||
        std::ranges::count(repositories, owner) > 0)
      continue;
    const auto remove = [&] { return host.files.remove_tree(host.cache_dir + "/" + name); };
    (void)co_await blocking(host.loop, remove, Lane::kLong);  // The next backup tries again.
  }
}

}  // namespace panal
