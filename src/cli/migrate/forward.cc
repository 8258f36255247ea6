// Implements `panal migrate`.
#include <fmt/core.h>

#include <future>

#include "base/path.h"
#include "base/text.h"
#include "base/time.h"
#include "cli/migrate/commands.h"
#include "cli/migrate/connections.h"
#include "client/credentials.h"
#include "migration/expectations.h"
#include "migration/report.h"

namespace panal::cli::migrate {

namespace {

using migration::Report;
using migration::SwarmNode;

// Each node has a connection and two threads.
constexpr size_t kMaxNodes = 200;
constexpr size_t kMaxSecretBytes = 500 << 10;

std::string describe_way_back(int64_t deadline) {
  const std::string until = deadline == 0 ? "" : " until " + rfc3339(WallTime(deadline * 1s)).substr(0, 10);
  return "'panal migrate back' returns to Docker with the current data" + until +
         ".\n'panal migrate finish' deletes Docker's data, and with it that way back.";
}

class Migration {
 public:
  explicit Migration(Session& session)
      : session_(session), args_(session.args), is_dry_run_(args_.get_bool("dry-run")) {}

  Result<int> run() {
    TRY(auto local, connect_locally(session_));
    links_.push_back(std::move(local));
    TRY(const Json status, links_[0]->call(is_dry_run_ ? Step::kStatus : Step::kLock));
    if (state_of(status) != MigrationState::kDocker) return report_earlier_migration(status);

    TRYV(examine_nodes());
    std::string text = migration::format_reports(reports_);
    text.pop_back();
    say(text);
    size_t blockers = 0;
    for (const Report& report : reports_) blockers += report.blockers.size();
    if (blockers > 0)
      return fail(Code::kConflict, fmt::format("Nothing was changed, because of {} blocker{}.", blockers,
                                               blockers == 1 ? "" : "s"));
    if (is_dry_run_) {
      say("There are no blockers. Nothing was changed.");
      return 0;
    }
    if (::isatty(0) && !args_.get_bool("force") && !confirm("Migrate now?"))
      return fail(Code::kCancelled, "Nothing was changed.");

    if (const auto switched = switch_nodes(); !switched) return undo(switched.error());
    // A node that misses this keeps serving, and gets it from the next command.
    if (const auto committed = call_all(others(), Step::kCommit); !committed)
      print_error("WARNING: " + committed.error().message);
    say("\nPanal has taken over from Docker.\n" + describe_way_back(rollback_deadline()));
    return 0;
  }

 private:
  std::span<const std::unique_ptr<NodeLink>> others() const { return std::span(links_).subspan(1); }
  const std::vector<SwarmNode>& nodes() const { return reports_[0].nodes; }

  Result<int> report_earlier_migration(const Json& status);
  Result<JsonObject> examine_arguments() const;
  Result<> examine_nodes();
  Result<Report> examine_other_node(const SwarmNode& node, const JsonObject& arguments);
  void check_skips();
  void read_credentials();
  int64_t rollback_deadline() const;
  Result<> switch_nodes();
  Result<> rebuild_swarm();
  Result<int> undo(const Error& cause);

  Session& session_;
  const Args& args_;
  const bool is_dry_run_;
  Links links_;
  std::vector<Report> reports_;  // The first is this machine's.
  SshHosts ssh_hosts_;
  JsonObject registry_auth_;  // by image
};

Result<int> Migration::report_earlier_migration(const Json& status) {
  const MigrationState state = state_of(status);
  if (state == MigrationState::kInterrupted)
    return fail(Code::kConflict,
                "a migration or a rollback has not ended: see 'journalctl -u panal-migration', or run 'panal "
                "migrate back'");
  if (state == MigrationState::kMigrated && !is_dry_run_) {
    TRY(const auto errors, connect_to_migrated_nodes(session_, status, links_));
    for (const std::string& error : errors) print_error("WARNING: " + error);
    TRYV(call_all(others(), Step::kCommit));
  }
  say("Panal has already taken over from Docker.");
  if (state == MigrationState::kMigrated) say(describe_way_back(int_at(status, {"RollbackDeadline"})));
  return 0;
}

Result<JsonObject> Migration::examine_arguments() const {
  TRYV(read_timeout_flag(args_));
  std::string data_root = args_.get("data-root");
  if (args_.has("data-root")) {
    if (!data_root.starts_with('/'))
      return invalid_flag_value("--data-root", data_root, "must be an absolute path");
    data_root = "/" + clean_path(data_root);
  }
  return JsonObject{{"Skip", to_json(args_.get_list("skip"))}, {"DataRoot", data_root}};
}

Result<Report> Migration::examine_other_node(const SwarmNode& node, const JsonObject& arguments) {
  const std::string& host = ssh_hosts_.at(node.hostname);
  TRY(auto link, connect_over_ssh(session_, host, /*is_installed=*/false));
  const auto status = link->call(Step::kStatus);
  if (!status)
    return Report{.hostname = node.hostname,
                  .blockers = {{host + ": " + status.error().message,
                                "make 'ssh " + host + " sudo true' work, or use --ssh USER or --node " +
                                    node.hostname + "=HOST"}}};
  link->name = node.hostname;
  if (!is_dry_run_) TRYV(link->call(Step::kLock));
  link->name.clear();
  TRY(const Json encoded, link->call(Step::kExamine, arguments));
  TRY(Report report, migration::decode_report(encoded));
  if (report.node_id != node.id)
    return fail(Code::kConflict, host + " is another machine: use --node " + node.hostname + "=HOST");
  link->name = node.hostname;
  link->is_manager = !node.manager_address.empty();
  links_.push_back(std::move(link));
  return report;
}

Result<> Migration::examine_nodes() {
  TRY(const JsonObject arguments, examine_arguments());
  // Only the first manager gets the secrets.
  JsonObject own_arguments = arguments, secrets;
  for (const std::string& value : args_.get_list("secret")) {
    const size_t equals = value.find('=');
    if (equals == std::string::npos) return invalid_flag_value("--secret", value, "expected NAME=FILE");
    TRY(const std::string data, read_file(value.substr(equals + 1), kMaxSecretBytes));
    secrets[value.substr(0, equals)] = base64_encode(data);
  }
  own_arguments.insert({{"Secrets", secrets}, {"IsFirst", true}});
  TRY(const Json encoded, links_[0]->call(Step::kExamine, own_arguments));
  TRY(const Report own, migration::decode_report(encoded));
  reports_.push_back(own);
  if (own.nodes.size() > kMaxNodes)
    return fail(Code::kTooLarge, fmt::format("a migration supports at most {} nodes", kMaxNodes));
  links_[0]->is_manager = !own.nodes.empty();
  if (own.nodes.size() > 1) links_[0]->name = own.hostname;

  for (const SwarmNode& node : own.nodes)
    if (node.id != own.node_id && node.is_ready && !ssh_hosts_.emplace(node.hostname, node.address).second)
      return fail(
          Code::kConflict,
          fmt::format(
              "two nodes have the hostname {}, at {} and at {} (ID {}): rename one, and restart its Docker",
              node.hostname, ssh_hosts_.at(node.hostname), node.address, node.id));
  TRY(ssh_hosts_, apply_ssh_flags(args_, ssh_hosts_));
  for (const SwarmNode& node : own.nodes) {
    if (node.id == own.node_id || !node.is_ready) continue;
    const auto report = examine_other_node(node, arguments);
    reports_.push_back(
        report ? *report : Report{.hostname = node.hostname, .blockers = {{report.error().message, ""}}});
  }
  check_skips();
  read_credentials();
  return {};
}

void Migration::check_skips() {
  for (const std::string& name : args_.get_list("skip"))
    if (std::ranges::none_of(reports_, [&name](const Report& report) {
          return std::ranges::count(report.matched_skips, name) > 0;
        }))
      reports_[0].blockers.push_back({"--skip " + name +
                                          (name.starts_with('/') ? ": no blocker names this file"
                                                                 : ": Docker has no object with this name"),
                                      ""});
}

// Docker's API does not return the credentials of a service, so they come from the user's logins.
void Migration::read_credentials() {
  std::vector<std::string> without;
  for (const auto& [service, image] : reports_[0].service_images) {
    const client::Headers header = client::auth_header_for_image(session_.config, image);
    if (!header.empty())
      registry_auth_[image] = header[0].second;
    else if (client::registry_for_image(image) != client::kDockerHub)
      without.push_back(service);
  }
  if (!without.empty())
    reports_[0].notes.push_back(
        "You are not logged in to the registries of these services. If those are private, only "
        "nodes that have the image can run them: " +
        migration::summarize_names(without) + ".");
}

// Docker rejects a node whose certificate has expired. Returns 0 outside a swarm.
int64_t Migration::rollback_deadline() const {
  if (nodes().empty()) return 0;
  return std::ranges::min(reports_, {}, &Report::certificate_issued).certificate_issued +
         reports_[0].certificate_seconds;
}

Result<> Migration::rebuild_swarm() {
  TRY(const Json tokens, links_[0]->call(Step::kCreateSwarm));
  for (const auto& link : others())
    // Raft adds one member at a time.
    if (link->is_manager) TRYV(link->call(Step::kJoinSwarm, {{"Token", string_at(tokens, {"Manager"})}}));
  std::vector<std::future<Result<Json>>> joins;
  for (const auto& link : others())
    if (!link->is_manager)
      joins.push_back(std::async(std::launch::async, [&] {
        return link->call(Step::kJoinSwarm, {{"Token", string_at(tokens, {"Worker"})}});
      }));
  for (auto& joined : joins) TRYV(joined.get());
  return {};
}

Result<> Migration::switch_nodes() {
  const Report& own = reports_[0];
  TRYV(call_all(links_, Step::kPrepare, [&](const NodeLink& link) -> JsonObject {
    if (&link == links_[0].get())
      return {{"SSHHosts", to_json(ssh_hosts_)}, {"RollbackDeadline", rollback_deadline()}};
    const SwarmNode& first = *std::ranges::find(own.nodes, own.node_id, &SwarmNode::id);
    return {{"FirstManager", own.hostname},
            {"FirstManagerAddr", first.manager_address},
            {"DockerCA", own.docker_ca}};
  }));
  // The first manager goes last, because it pauses the nodes.
  TRYV(call_all(others(), Step::kArm));
  TRYV(links_[0]->call(Step::kArm));
  TRYV(call_all(links_, Step::kStopContainers));
  TRYV(call_all(links_, Step::kSwitchEngines));

  const auto timeout = [this](const NodeLink&) {
    return JsonObject{{"Timeout", parse_duration(args_.get("timeout")).value_or(0s).count()}};
  };
  // Containers usually need the services, but a task must not take the static address of a container.
  TRY(const auto answers, call_all(links_, Step::kHasStaticOverlayAddress));
  const bool containers_first = std::ranges::count(answers, Json(true)) > 0;
  if (!nodes().empty()) TRYV(rebuild_swarm());
  if (containers_first) TRYV(call_all(links_, Step::kStartContainers, timeout));
  if (!nodes().empty()) TRYV(links_[0]->call(Step::kCreateServices, {{"RegistryAuth", registry_auth_}}));
  if (!containers_first) TRYV(call_all(links_, Step::kStartContainers, timeout));
  TRYV(call_all(links_, Step::kVerify, timeout));
  TRYV(links_[0]->call(Step::kCommit));
  return {};
}

Result<int> Migration::undo(const Error& cause) {
  print_error("The migration has failed: " + cause.message);
  say("Rolling back");
  TRY(const Duration timeout, read_timeout_flag(args_));
  TRYV(roll_back(links_, std::max(timeout, migration::kDefaultVerifyTimeout)));
  return fail(cause.code,
              "Docker serves as before, with the current data. The migration has failed: " + cause.message);
}

}  // namespace

Result<Duration> read_timeout_flag(const Args& args) {
  const Duration timeout = parse_duration(args.get("timeout")).value_or(0s);
  if (timeout <= 0s) return invalid_flag_value("--timeout", args.get("timeout"), "must be positive");
  return timeout;
}

Result<int> migrate_to_panal(Session& session) { return Migration(session).run(); }

}  // namespace panal::cli::migrate
