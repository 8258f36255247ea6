// Runs this node's Manager while the node has that role. A Manager cannot be restarted, so each start creates
// a new one. Code that suspends must keep its own ManagerPtr, because the node may be demoted meanwhile.
#pragma once
#include "manager/manager.h"
#include "node/membership/context.h"
#include "node/transport/peer_directory.h"

namespace panal {

// Explains to the user why the node runs no manager. `start_error` is why its start has failed, if it has.
Error not_manager_error(const NodeIdentity& identity, const std::string& start_error = "");

inline std::string raft_dir(const std::string& swarm_dir) { return swarm_dir + "/raft"; }
// Deletes the Raft state, which contains the swarm's secrets. The saved membership must have no Raft ID.
void remove_raft_log(DurableFiles& files, const std::string& swarm_dir);

// The parts of a manager that the daemon and the simulator choose differently.
struct ManagerOptions {
  std::function<std::shared_ptr<raft::Disk>(const std::string& dir, Vault& vault)> open_disk;
  std::function<std::unique_ptr<raft::Core>(const raft::Settings&)> make_core;
  raft::Retention retention{};
  size_t heartbeat_scale_nodes = 60;  // See Manager::Deps.
};

// What the rest of the daemon attaches to each manager that the node may run. See Manager::Deps.
struct ManagerHooks {
  DigestResolver resolve_digest;
  Signal<const Store&, const Command*> command_committed;
  Signal<const Store&> store_applied;
};

class ManagerHost {
 public:
  struct Deps : MemberContext {
    const PeerDirectory& directory;
    const ManagerOptions& options;
    ManagerHooks& hooks;
  };
  explicit ManagerHost(Deps deps) : deps_(deps) {}

  // Returns null unless a manager is running.
  const ManagerPtr& manager() const { return *manager_; }
  // Works like manager(), for an observer that may outlive this object.
  std::shared_ptr<const ManagerPtr> watch_manager() const { return manager_; }
  Result<ManagerPtr> require_manager() const;
  bool is_raft_member() const { return manager() && manager()->is_member(deps_.membership().raft_id); }
  Error not_manager_error() const { return panal::not_manager_error(deps_.identity, start_error_); }

  Result<> start(RaftStartMode mode);
  // Starts from the saved log. If that fails, usually on a full disk, it retries in the background, so that
  // the daemon comes up and the user can free space.
  void restart_with_retry();
  bool is_retrying() const { return !start_error_.empty(); }
  Task<void> stop();

  void assign_raft_id();
  // Replaces the saved log with a snapshot of `state`, in which this node is the only voter.
  Result<> write_snapshot(uint64_t index, std::string state);

  Signal<> recovered;  // A start has succeeded after a failed one.

 private:
  std::string tunnel_address_of(raft::Id id) const;
  Task<void> retry_start();

  Deps deps_;
  const std::shared_ptr<ManagerPtr> manager_ = std::make_shared<ManagerPtr>();
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
  std::string start_error_;  // Set while the start is being retried.
};

}  // namespace panal
