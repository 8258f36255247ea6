// Sends this node's requests to the swarm's managers. It knows their addresses from the membership and from
// the local manager, if there is one, and follows redirects to the leader. With WireGuard, it uses their
// tunnel addresses.
#pragma once
#include "node/manager_host.h"

namespace panal {

class ManagerClient {
 public:
  struct Deps : MemberContext {
    const ManagerHost& host;
    const PeerDirectory& directory;
  };
  explicit ManagerClient(Deps deps) : deps_(deps) {}

  // Returns the addresses to try, the likely leader first.
  std::vector<std::string> manager_addresses() const;
  // Sets addresses that are tried before those in the membership, for the duration of a search.
  void set_preferred_addresses(std::vector<std::string> addresses) { preferred_ = std::move(addresses); }

  // What to do when a manager has handled the request and rejected it.
  enum class OnRejection { kRetry, kFail };
  // Returns the leader's response. It retries for a limited time, and then fails with the last error.
  Task<Result<std::string>> call_leader(std::string method, std::string request, OnRejection on_rejection);
  // While this is set, call_leader() gives up after its current round of calls.
  void set_aborting(bool aborting) { aborting_ = aborting; }

  Task<Result<>> join_raft_group();
  Task<Result<>> leave_raft_group();
  // Call this only after all tasks have stopped, because the leader reschedules them at once. If no manager
  // responds, the leader detects the departure by the heartbeat timeout.
  Task<void> notify_leave();

 private:
  Deps deps_;
  std::vector<std::string> preferred_;
  bool aborting_ = false;
};

}  // namespace panal
