// Runs this node's Manager while the node has that role. A Manager cannot be restarted, so each start creates
// a new one. Code that suspends must keep its own ManagerPtr, because the node may be demoted meanwhile.
#pragma once
#include "ca/identity.h"
#include "manager/manager.h"
#include "node/transport/peer_directory.h"

namespace panal {

// Returns the error for every swarm request while autolock waits for the unlock key.
Error swarm_locked_error();

class ManagerHost {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    NodeIdentity& identity;
    const PeerDirectory& directory;
    Scope& background;
    std::function<std::shared_ptr<raft::Disk>()> open_disk;
    std::function<std::unique_ptr<raft::Core>(const raft::Settings&)> make_core;
    raft::Retention retention;
    // These are passed on to Manager::Deps.
    size_t heartbeat_scale_nodes = 0;
    const DigestResolver& resolve_digest;
    std::function<void(const Store&, const Command*)> on_command;
    std::function<void(const Store&)> on_applied;
    // Called when a start succeeds after a failed one, so that a postponed role change can proceed.
    std::function<void()> on_recovered;
  };
  explicit ManagerHost(Deps deps) : deps_(std::move(deps)) {}

  // Returns null unless a manager is running.
  const ManagerPtr& manager() const { return manager_; }
  // Returns the manager, or an error for the user that explains why there is none.
  Result<ManagerPtr> require_manager() const;
  Error not_manager_error() const;

  Result<> start(RaftStartMode mode);
  // Starts from the saved log. If that fails, usually on a full disk, it retries in the background, so that
  // the daemon comes up and the user can free space.
  void restart_with_retry();
  bool is_retrying() const { return !start_error_.empty(); }
  Task<void> stop();
  // Ends the retries permanently, but leaves a running manager alone.
  void stop_retrying();

  // Gives the membership a new Raft ID. An ID is never reused, because it stands for one log.
  void assign_raft_id();
  // Replaces the saved log with a snapshot of `state`, in which this node is the only voter.
  Result<> write_snapshot(uint64_t index, std::string state);

 private:
  std::string address_of(const Peer& peer) const;
  std::string tunnel_address_of(raft::Id id) const;
  Task<void> retry_start();

  Deps deps_;
  ManagerPtr manager_;
  std::string start_error_;  // Set while the start is being retried.
  bool stopping_ = false;
};

}  // namespace panal
