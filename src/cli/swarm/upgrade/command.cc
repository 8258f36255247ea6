// Implements `panal swarm upgrade`. Its only record of progress is the version of each node, so a second run
// continues an interrupted one.
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>

#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/files/user_files.h"
#include "cli/swarm/backup_file.h"
#include "cli/swarm/upgrade/node_upgrade.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

namespace {

constexpr Flag kUpgradeFlags[] = {
    {"force", 'f', FlagType::kBool,
     "Do not ask for confirmation if nodes are down, or if a manager's restart interrupts the quorum"},
    {"parallelism", 0, FlagType::kUint, "Number of workers to upgrade at a time, after the first one", "1"},
};

bool is_voter(const client::NodeInfo& node) { return !node.reachability.empty(); }

// The only manager of a swarm is exempt, because no restart of it can keep the quorum.
bool restart_breaks_quorum(std::span<const client::NodeInfo> nodes) {
  const auto voters = std::ranges::count_if(nodes, is_voter);
  const auto reachable = std::ranges::count(nodes, "reachable", &client::NodeInfo::reachability);
  return voters > 1 && reachable - 1 <= voters / 2;
}

// The leader's view of the managers lags, so one also counts as unreachable unless it responds and is idle.
Result<std::vector<client::NodeInfo>> list_and_probe_nodes(const client::Client& client) {
  TRY(auto nodes, client.nodes().list());
  for (client::NodeInfo& node : nodes) {
    if (node.reachability == "reachable" && is_busy_node(client.nodes().inspect_upgrade(node.id)))
      node.reachability = "unreachable";
  }
  return nodes;
}

// An interrupted command may have left a manager in the middle of its restart.
Result<std::vector<client::NodeInfo>> list_settled_nodes(const client::Client& client) {
  const auto is_restarting = [](const client::NodeInfo& node) {
    return node.reachability == "unreachable" && node.state != "down";
  };
  TRY(auto nodes, list_and_probe_nodes(client));
  if (std::ranges::any_of(nodes, is_restarting)) print_error("Waiting for a manager that does not respond");
  // A manager that stays unreachable is not an error here, because the quorum is checked next.
  (void)retry_during_restart([&]() -> Result<> {
    if (std::ranges::none_of(nodes, is_restarting)) return {};
    TRY(nodes, list_and_probe_nodes(client));
    return fail(Code::kUnavailable, "a manager is restarting");
  });
  return nodes;
}

Error stopped_at(const NodeUpgrade& node, const Error& cause) {
  return {cause.code, "the upgrade has stopped at " + node.hostname() + ": " + cause.message +
                          "\nFix the cause, and repeat this command to continue."};
}

class SwarmUpgrade {
 public:
  SwarmUpgrade(Session& session, std::vector<ReleaseFile> releases)
      : session_(session), client_(session.client), releases_(std::move(releases)) {}

  Result<> run() {
    TRYV(plan());
    if (!workers_.empty() || !managers_.empty()) {
      TRYV(check_unlock_key());
      TRYV(confirm_risks());
      TRYV(upload());
      TRYV(back_up());
      TRYV(upgrade_workers());
      TRYV(upgrade_managers());
    }
    if (!down_.empty())
      return fail(Code::kUnavailable,
                  fmt::format("the other nodes run Panal {}, but these are down or locked: "
                              "{}. Repeat this command when they are back.",
                              version(), join(down_, ", ")));
    print_escaped_line("All nodes run Panal " + version() + ".");
    return {};
  }

 private:
  const std::string& version() const { return releases_[0].version; }

  Result<> plan();
  Result<> plan_node(const client::NodeInfo& node);
  Result<> check_unlock_key() const;
  Result<> confirm_risks() const;
  Result<> upload() const;
  Result<> back_up() const;
  Result<> upgrade_workers();
  Result<> upgrade_managers();
  Result<std::vector<client::NodeInfo>> await_quorum_to_spare() const;
  Result<> upgrade_together(std::span<NodeUpgrade> batch) const;
  Result<> start(NodeUpgrade& node) const;

  Session& session_;
  const client::Client& client_;
  const std::vector<ReleaseFile> releases_;
  std::vector<NodeUpgrade> workers_, managers_;
  std::vector<std::string> down_;  // the hostnames of outdated nodes that are skipped
  std::vector<std::string> risks_;
  bool may_break_quorum_ = false;
};

Result<> SwarmUpgrade::plan() {
  TRY(auto nodes, list_settled_nodes(client_));
  std::ranges::sort(nodes, {}, &client::NodeInfo::hostname);
  std::string problems;
  for (const client::NodeInfo& node : nodes)
    if (const auto planned = plan_node(node); !planned)
      problems += "\n  " + node.hostname + ": " + planned.error().message;
  if (!problems.empty()) return fail(Code::kConflict, "nothing was changed, because:" + problems);

  may_break_quorum_ = !managers_.empty() && restart_breaks_quorum(nodes);
  if (may_break_quorum_)
    risks_.emplace_back(
        "Too few managers are reachable to keep the quorum while one restarts. Tasks keep running, but the "
        "swarm accepts no changes until that manager is back.");
  return {};
}

Result<> SwarmUpgrade::plan_node(const client::NodeInfo& node) {
  const int order = ::strverscmp(node.engine_version.c_str(), version().c_str());
  if (order > 0)
    return fail(Code::kInvalid,
                fmt::format("it runs Panal {} and {} has {}, but downgrades are not supported",
                            node.engine_version, releases_[0].path, version()));
  // The new release may be the reason, so even an upgraded node counts as a risk.
  if (node.state == "down") {
    risks_.push_back(node.hostname + " is down or locked" + (order < 0 ? ", and will be skipped." : "."));
    if (order < 0) down_.push_back(node.hostname);
    return {};
  }
  if (order == 0) return {};
  auto upgrade = NodeUpgrade::plan(client_, node, releases_);
  if (!upgrade) {
    TRY(const client::NodeInfo current, client_.nodes().inspect(node.id));
    return current.state == "down" ? plan_node(current) : fail(upgrade.error());
  }
  if (!upgrade->is_done()) (is_voter(node) ? managers_ : workers_).push_back(std::move(*upgrade));
  return {};
}

// Any manager reveals the key. The user must still have it, in case a manager stays locked.
Result<> SwarmUpgrade::check_unlock_key() const {
  TRY(const std::string key, client_.swarm().unlock_key());
  if (key.empty()) return {};
  const std::string entered(trim(prompt_line(::isatty(0) ? "Enter unlock key: " : "", /*hide_input=*/true)));
  if (entered == key) return {};
  return fail(
      Code::kInvalid,
      fmt::format("nothing was changed, because the swarm uses autolock and {}. `panal swarm unlock-key` "
                  "shows the key; store it safely before the managers restart.",
                  entered.empty() ? "no key was entered" : "the entered key is wrong"));
}

Result<> SwarmUpgrade::confirm_risks() const {
  for (const std::string& risk : risks_) print_error("WARNING: " + risk);
  if (risks_.empty() || session_.args.get_bool("force")) return {};
  if (::isatty(0) && confirm("Upgrade anyway?")) return {};
  return fail(Code::kCancelled, "nothing was changed; use --force to upgrade anyway");
}

Result<> SwarmUpgrade::upload() const {
  for (const auto* nodes : {&workers_, &managers_})
    for (const NodeUpgrade& node : *nodes)
      if (const auto uploaded = node.upload(); !uploaded)
        return fail(wrap("nothing was changed, because the upload to " + node.hostname() + " has failed",
                         uploaded.error()));
  return {};
}

// The file has all secrets, and stays on a machine that had none of them, so its key is not stored.
Result<> SwarmUpgrade::back_up() const {
  const std::string dir = client::user_state_dir() + "/panal";
  std::string time = rfc3339(std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
  std::erase(time, ':');
  const std::string path = dir + "/swarm-" + time + ".backup";
  TRY(std::string text, fetch_backup_file(client_));
  const std::string key = is_encrypted_backup(text) ? "" : encrypt_backup_file(text);
  TRYV(make_dirs(dir));
  TRYV(write_output_file(path, 0600, [&](int fd) { return write_all(fd, text); }));
  print_escaped_line("Saved the swarm's state in " + path + ", encrypted with " +
                     (key.empty() ? "the unlock key." : "this key, which is stored nowhere:"));
  if (key.empty()) return {};
  print_escaped_line("    " + key);
  print_escaped_line("Keep it until the swarm works again, because `panal swarm restore` asks for it.");
  // The key must be out before the first restart, also if the output is a pipe.
  if (std::fflush(stdout) != 0)
    return fail(Code::kInternal, "nothing was changed, because the key cannot be printed");
  return {};
}

// The role and the key may have changed since the command has started.
Result<> SwarmUpgrade::start(NodeUpgrade& node) const {
  std::string key;
  TRYV(retry_during_restart([&]() -> Result<> {
    TRY(const client::NodeInfo current, client_.nodes().inspect(node.id()));
    TRY(key, is_voter(current) ? client_.swarm().unlock_key() : std::string());
    return {};
  }));
  return node.start(key);
}

Result<> SwarmUpgrade::upgrade_together(std::span<NodeUpgrade> batch) const {
  for (NodeUpgrade& node : batch)
    if (const auto started = start(node); !started) return fail(stopped_at(node, started.error()));
  for (const NodeUpgrade& node : batch)
    if (const auto finished = node.finish(); !finished) return fail(stopped_at(node, finished.error()));
  return {};
}

// The first worker goes alone, so that a bad release reaches only one node.
Result<> SwarmUpgrade::upgrade_workers() {
  const auto parallelism = static_cast<size_t>(session_.args.get_int("parallelism"));
  std::span<NodeUpgrade> remaining = workers_;
  for (size_t size = 1; !remaining.empty(); size = parallelism) {
    const auto batch = remaining.first(std::min(size, remaining.size()));
    remaining = remaining.subspan(batch.size());
    TRYV(upgrade_together(batch));
  }
  return {};
}

// Returns the managers once one of them may restart.
Result<std::vector<client::NodeInfo>> SwarmUpgrade::await_quorum_to_spare() const {
  std::vector<client::NodeInfo> voters;
  TRYV(retry_during_restart([&]() -> Result<> {
    TRY(voters, list_and_probe_nodes(client_));
    std::erase_if(voters, [](const client::NodeInfo& node) { return !is_voter(node); });
    // Even with the user's consent, the others must be able to form a quorum with the restarted manager.
    const auto reachable = std::ranges::count(voters, "reachable", &client::NodeInfo::reachability);
    if (may_break_quorum_ ? reachable > std::ssize(voters) / 2 : !restart_breaks_quorum(voters)) return {};
    return fail(Code::kUnavailable, "its restart would break the quorum; see `panal node ls`");
  }));
  return voters;
}

// The leader goes last, so that no manager has to follow a leader of a later release.
Result<> SwarmUpgrade::upgrade_managers() {
  while (!managers_.empty()) {
    const auto voters = await_quorum_to_spare();
    if (!voters) return fail(stopped_at(managers_.front(), voters.error()));
    const auto leader = std::ranges::find(*voters, true, &client::NodeInfo::is_leader);
    auto next = managers_.begin();
    if (managers_.size() > 1 && leader != voters->end() && leader->id == next->id()) ++next;
    TRYV(upgrade_together({&*next, 1}));
    managers_.erase(next);
  }
  return {};
}

Result<int> upgrade_swarm(Session& session) {
  if (session.args.get_int("parallelism") < 1)
    return invalid_flag_value("--parallelism", session.args.get("parallelism"), "must be at least 1");
  TRY(auto releases, read_release_files(session.args.positional));
  TRYV(SwarmUpgrade(session, std::move(releases)).run());
  return 0;
}

}  // namespace

CommandTable swarm_upgrade_commands() {
  static const Command kCommands[] = {
      {"swarm upgrade",
       "",
       "FILE [FILE...]",
       "Upgrade Panal on all nodes from archives or Debian packages, while the tasks keep running",
       {kUpgradeFlags},
       upgrade_swarm},
  };
  return kCommands;
}

}  // namespace panal::cli
