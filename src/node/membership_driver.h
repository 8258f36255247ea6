// Carries out the operations on this node's swarm membership. The state machine in membership/ decides
// whether an operation may begin. The driver builds the SwarmMember when the node enters a swarm, and
// destroys it when the node leaves.
#pragma once
#include "ca/server.h"
#include "node/joiner.h"
#include "node/swarm_deps.h"

namespace panal {

class SwarmMember;
struct VolumeSwarm;

class MembershipDriver {
 public:
  MembershipDriver(const SwarmDeps& deps, NodeIdentity& identity, CaServer& ca, ManagerHooks& hooks,
                   Scope& background);

  // Resumes the saved membership when the daemon starts.
  Result<> resume();
  // Both return this node's ID. `snapshot` is the result of Store::snapshot().
  Task<Result<std::string>> init(InitOptions options);
  Task<Result<std::string>> restore(InitOptions options, std::string snapshot);
  // If no manager responds in time, this fails and the attempt continues in the background.
  Task<Result<>> join(JoinOptions options) { return joiner_.join(std::move(options)); }
  std::optional<PendingJoin> pending_join() const { return joiner_.pending_join(); }
  Task<Result<>> leave(bool force);
  // Takes the key that `docker swarm unlock-key` prints.
  Task<Result<>> unlock(std::string key);
  // Changes this node's own addresses. Empty options keep their values.
  Task<Result<>> update_addresses(AddressOptions options);
  // See Roaming::add_manager_address().
  Task<Result<std::string>> add_manager_address(std::string option);
  void shutdown();

  // Returns null outside a swarm. The pointer is valid until the next suspension.
  SwarmMember* member() const { return member_.get(); }
  // Returns null unless a manager is running.
  ManagerPtr manager() const;
  Error not_manager_error() const;

 private:
  SwarmMember& build_member();
  VolumeSwarm volume_swarm() const;
  Result<> start_from_saved_credentials();
  void start_locked();
  Task<Result<>> complete_join(Admission admission);
  Task<Result<>> finish_entering(Result<> result);
  Task<Result<>> recover_quorum(AddressOptions addresses);

  const SwarmDeps& deps_;
  NodeIdentity& identity_;
  CaServer& ca_;
  ManagerHooks& hooks_;
  Scope& background_;
  Joiner joiner_;
  std::shared_ptr<SwarmMember> member_;
  CancelToken shutdown_;
};

}  // namespace panal
