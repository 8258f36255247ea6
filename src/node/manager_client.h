// Sends this node's requests to the swarm's managers. It knows their addresses from the membership and from
// the local manager, if there is one, and follows redirects to the leader. With WireGuard, it uses their
// tunnel addresses.
#pragma once
#include "ca/cluster_access.h"
#include "node/manager_host.h"

namespace panal {

class ManagerClient final : public ClusterAccess {
 public:
  // `outer_addresses` returns where the managers may respond outside the tunnel.
  ManagerClient(Loop& loop, Transport& transport, const NodeIdentity& identity, const ManagerHost& host,
                const PeerDirectory& directory, std::function<std::vector<std::string>()> outer_addresses)
      : loop_(loop),
        transport_(transport),
        identity_(identity),
        host_(host),
        directory_(directory),
        outer_addresses_(std::move(outer_addresses)) {}

  // What to do when a manager has handled the request and rejected it.
  enum class OnRejection { kRetry, kFail };
  // Returns the leader's response. It retries for a limited time, and then fails with the last error.
  Task<Result<std::string>> call_leader(std::string method, std::string request, OnRejection on_rejection);
  // While this is set, call_leader() gives up after its current round of calls. RoleManager uses it to abort
  // a role change when the node leaves the swarm.
  void set_aborting(bool aborting) { aborting_ = aborting; }

  // Sets addresses that are tried before those in the membership. ManagerLocator sets them for the duration
  // of a search.
  void set_preferred_addresses(std::vector<std::string> addresses) { preferred_ = std::move(addresses); }

  Task<Result<>> join_raft_group();
  Task<Result<>> leave_raft_group();
  // Call this only after all tasks have stopped, because the leader reschedules them at once. If no manager
  // responds, the leader detects the departure by the heartbeat timeout.
  Task<void> notify_leave();

  // ClusterAccess
  std::vector<std::string> manager_addresses() const override;
  std::vector<std::string> recovery_addresses() const override;
  const Store* local_store() const override { return host_.manager() ? &host_.manager()->store() : nullptr; }
  bool is_raft_member() const override;
  bool is_leader() const override { return host_.manager() && host_.manager()->is_leader(); }
  Task<Result<>> propose(Command command) override;

 private:
  Loop& loop_;
  Transport& transport_;
  const NodeIdentity& identity_;
  const ManagerHost& host_;
  const PeerDirectory& directory_;
  const std::function<std::vector<std::string>()> outer_addresses_;
  std::vector<std::string> preferred_;
  bool aborting_ = false;
};

}  // namespace panal
