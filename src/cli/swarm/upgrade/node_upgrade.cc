#include "cli/swarm/upgrade/node_upgrade.h"

#include <thread>

#include "cli/command/session.h"
#include "cli/files/user_files.h"
#include "cli/terminal/stdio.h"
#include "model/release.h"

namespace panal::cli {

static constexpr Duration kUpgradePollInterval = 300ms;
static constexpr Duration kRestartTimeout = 60s;
static constexpr Duration kInstallationTimeout = 900s;  // apt may wait for its lock and fetch dependencies.
static constexpr const char* kUpgradeLogHint = "see /var/log/panal-upgrade.log on that node";

Result<> retry_during_restart(const std::function<Result<>()>& attempt) {
  const MonoTime deadline = std::chrono::steady_clock::now() + kRestartTimeout;
  for (;; std::this_thread::sleep_for(kUpgradePollInterval)) {
    Result<> result = attempt();
    if (result || result.error().is(client::kUnknownRoute) || std::chrono::steady_clock::now() > deadline)
      return result;
  }
}

bool is_busy_node(const Result<client::NodeUpgradeInfo>& status) {
  return status ? status->is_in_progress : !status.error().is(client::kUnknownRoute);
}

// Waits until the node's daemon responds and no upgrade is in progress there.
static Result<client::NodeUpgradeInfo> await_idle_node(const client::Client& client, const std::string& id) {
  const MonoTime deadline = std::chrono::steady_clock::now() + kInstallationTimeout;
  client::NodeUpgradeInfo status;
  for (;; std::this_thread::sleep_for(kUpgradePollInterval)) {
    TRYV(retry_during_restart([&]() -> Result<> {
      TRY(status, client.nodes().inspect_upgrade(id));
      return {};
    }));
    if (!status.is_in_progress) return status;
    if (std::chrono::steady_clock::now() > deadline)
      return fail(Code::kTimeout, "the installation has not finished after 15 minutes");
  }
}

Result<NodeUpgrade> NodeUpgrade::plan(const client::Client& client, const client::NodeInfo& node,
                                      std::span<const ReleaseFile> releases) {
  TRYV(check_peer_release("it", node.engine_version));
  auto status = client.nodes().inspect_upgrade(node.id);
  if (is_busy_node(status)) {
    print_error("Waiting for " + node.hostname + (status ? " to finish its upgrade" : " to respond"));
    status = await_idle_node(client, node.id);
  }
  if (!status) return fail(status.error());
  if (status->installation == "other")
    return fail(Code::kUnsupported,
                "its daemon was not started by `panal install` or the Debian package; upgrade it by hand");
  if (!status->obstacle.empty()) return fail(Code::kConflict, status->obstacle);
  for (const ReleaseFile& release : releases)
    if (release.installation == status->installation && release.architecture == status->architecture)
      return NodeUpgrade(client, node, *status, release);
  const ReleaseFile missing{"", status->installation, releases[0].version, status->architecture};
  return fail(Code::kInvalid, "it needs " + release_file_name(missing) + "; add that file to the command");
}

void NodeUpgrade::print_progress(const std::string& text) const {
  print_escaped_line(hostname_ + ": " + text);
  flush_or_exit();
}

Result<> NodeUpgrade::upload() const {
  if (initial_.received == release_.sha256) return {};
  print_progress("uploading " + release_.path);
  TRY(const Fd file, open_input(release_.path));
  return client_->nodes().upload_release(id_, file.get(), release_.sha256);
}

Result<> NodeUpgrade::start(const std::string& unlock_key) {
  print_progress("upgrading from " + initial_.version + " to " + release_.version);
  TRYV(retry_during_restart([&]() -> Result<> {
    TRY(tasks_, client_->tasks().list({{"node", id_}, {"desired-state", "running"}}));
    return {};
  }));
  std::erase_if(tasks_, [](const auto& task) { return task.state != client::TaskInfo::State::kRunning; });
  return client_->nodes().start_upgrade(id_, release_.sha256, unlock_key);
}

Result<> NodeUpgrade::await_new_version() const {
  const auto status = await_idle_node(*client_, id_);
  if (!status)
    return fail(status.error().code,
                "it has not returned (" + status.error().message + "); " + kUpgradeLogHint);
  if (!status->error.empty()) return fail(Code::kInternal, status->error);
  if (status->version != release_.version)
    return fail(Code::kInternal,
                "the installation was interrupted, and the node still runs " + status->version);
  return retry_during_restart([&]() -> Result<> {
    TRY(const client::NodeInfo node, client_->nodes().inspect(id_));
    if (node.state == "ready" && node.engine_version == release_.version) return {};
    return fail(Code::kUnavailable, "it has not reconnected to a manager; run `panal doctor` on that node");
  });
}

// The node's own view of the container comes first, because its report to the managers may still be pending.
Result<std::string> NodeUpgrade::find_task_failure(const client::TaskInfo& task) const {
  const auto container = client_->containers().inspect(task.container_id);
  if (container && container->is_running) return "";
  const auto current = client_->tasks().inspect(task.id);
  if (!current && current.error().code == Code::kNotFound) return "";
  if (!current) return fail(current.error());
  if (!current->is_terminal()) return fail(Code::kUnavailable, "its task " + task.id + " does not run");
  return current->has_failed() ? "its task " + task.id + " has failed: " + current->error : "";
}

Result<> NodeUpgrade::finish() const {
  TRYV(await_new_version());
  for (const client::TaskInfo& task : tasks_) {
    std::string failure;
    TRYV(retry_during_restart([&]() -> Result<> {
      TRY(failure, find_task_failure(task));
      return {};
    }));
    if (!failure.empty())
      return fail(Code::kInternal, "it runs " + release_.version + ", but " + failure +
                                       "; see `panal node ps " + hostname_ + "`");
  }
  print_progress("ready with " + release_.version);
  return {};
}

}  // namespace panal::cli
