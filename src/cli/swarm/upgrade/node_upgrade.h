// Takes one node through the steps of an upgrade. The node holds the state, so each step also continues the
// work of an earlier, interrupted command.
#pragma once
#include "cli/swarm/upgrade/release_file.h"
#include "client/swarm.h"

namespace panal::cli {

// Calls `attempt` until it succeeds, and otherwise returns its last error. This spans the restart of a daemon
// or the election of a leader.
Result<> retry_during_restart(const std::function<Result<>()>& attempt);

// Whether the node is being upgraded or does not respond. A release without the route is not busy.
bool is_busy_node(const Result<client::NodeUpgradeInfo>& status);

class NodeUpgrade {
 public:
  // Selects the node's file among `releases`, and changes nothing. An error says why the node cannot be
  // upgraded.
  static Result<NodeUpgrade> plan(const client::Client& client, const client::NodeInfo& node,
                                  std::span<const ReleaseFile> releases);

  const std::string& id() const { return id_; }
  const std::string& hostname() const { return hostname_; }
  // True if an interrupted command has upgraded the node in the meantime.
  bool is_done() const { return initial_.version == release_.version; }

  Result<> upload() const;
  // `unlock_key` is empty unless the node is a manager with autolock.
  Result<> start(const std::string& unlock_key);
  // Waits until the node has returned with the new version, and checks that its tasks have survived.
  Result<> finish() const;

 private:
  NodeUpgrade(const client::Client& client, const client::NodeInfo& node, client::NodeUpgradeInfo initial,
              ReleaseFile release)
      : client_(&client),
        id_(node.id),
        hostname_(node.hostname),
        initial_(std::move(initial)),
        release_(std::move(release)) {}

  void print_progress(const std::string& text) const;
  Result<> await_new_version() const;
  // Returns why a task has stopped, or an empty string if it runs or the swarm has ended it on purpose.
  Result<std::string> find_task_failure(const client::TaskInfo& task) const;

  const client::Client* client_;
  std::string id_, hostname_;
  client::NodeUpgradeInfo initial_;
  ReleaseFile release_;
  std::vector<client::TaskInfo> tasks_;  // those that ran at the start
};

}  // namespace panal::cli
