// A node's swarm membership as a pure function: next() maps a state and an input to a new state. Nothing else
// changes a node's Membership. NodeIdentity holds and saves the state, and MembershipDriver does the I/O.
//
// Operations suspend between their steps, so they must not overlap. Each has a phase, which it leaves with
// Finished. Meanwhile, the requests of users fail, and background work is postponed.
//
//   inactive, join failed --join--> joining --admitted--> entering
//   inactive, join failed --init, restore--> entering --> active, or inactive if that fails
//   joining --> join failed, or inactive if the user was still waiting or has left
//   locked --unlock--> unlocking --> active, or locked if that fails
//   active --> renewing, changing role, recovering --> active
//   active, locked --leave--> leaving --> inactive
#pragma once
#include <variant>

#include "base/result.h"
#include "model/address_source.h"
#include "model/cluster.h"
#include "model/swarm_ports.h"

namespace panal {

struct NodeAddresses {
  std::string listen = "0.0.0.0:2377";
  std::string address;              // Advertised to other nodes.
  uint16_t port = kManagementPort;  // The advertised management port.
  std::string data_address;         // Empty if overlay traffic uses `address`.
  AddressSources sources;

  std::string manager_address() const;
  const std::string& data_path_address() const { return data_address.empty() ? address : data_address; }
  bool operator==(const NodeAddresses&) const = default;
};

using ManagerList = std::vector<std::pair<std::string, std::string>>;  // Node IDs and addresses.

struct Membership : NodeAddresses {
  std::string node_id;  // Empty outside a swarm.
  std::string cluster_id;
  NodeRole role = NodeRole::kWorker;
  uint64_t raft_id = 0;  // 0 on a worker. An ID is never reused, because it stands for one log.
  uint16_t data_port = kDataPort;
  ManagerList managers;    // May include this node.
  bool has_moved = false;  // `address` has changed, so a node that was off may know only an earlier one.
  // The hosts and ports through which the node joined, and those from `swarm update --manager-addr`. They may
  // lead to a manager that has moved or is behind NAT.
  std::vector<std::string> join_hosts;

  // Returns null for a node that `managers` does not list.
  const std::string* address_of_manager(const std::string& id) const;
  bool operator==(const Membership&) const = default;
};

// Returns the error for every swarm request while the node is locked.
Error swarm_locked_error();

namespace membership {

enum class Phase {
  kInactive,
  kJoining,     // No manager has admitted the node yet.
  kJoinFailed,  // After the user's request had timed out.
  kEntering,
  kLocked,  // Autolock waits for the unlock key. Containers keep running, but the node does not connect.
  kUnlocking,
  kActive,
  kRenewing,
  kChangingRole,
  kRecovering,  // From a lost quorum.
  kLeaving,
};

struct State {
  Phase phase = Phase::kInactive;
  Membership membership;
  std::string join_error;  // Set only in kJoinFailed.

  bool is_member() const { return !membership.node_id.empty(); }
  bool is_changing_membership() const;
  bool is_changing_certificate() const { return phase == Phase::kRenewing || phase == Phase::kChangingRole; }
  bool operator==(const State&) const = default;
};

// Each begins an operation, except for kChangeAddresses, which may overlap with a change of the certificate.
enum class Request {
  kInit,
  kRestore,
  kJoin,
  kRecover,
  kUnlock,
  kLeave,
  kForceLeave,
  kChangeAddresses,
  kRenew,
  kChangeRole,
};

// Returns Docker's error if the state does not allow the request.
Result<State> next(State state, Request request);

struct Loaded {
  Membership membership;
  bool is_locked = false;
};
struct CertificateLoaded {
  bool is_for_manager = false;
};
struct JoinFailed {
  std::string background_error;  // Empty if the user has received the error.
};
struct Admitted {};
struct IdentityAssigned {
  Membership membership;
};
struct RaftIdChanged {
  uint64_t raft_id = 0;
};
struct RoleChanged {
  NodeRole role;
};
struct AddressesChanged {
  NodeAddresses addresses;
};
struct ManagersListed {
  ManagerList managers;
};
struct ManagerFound {
  std::string node_id, address;
};
struct JoinHostAdded {
  std::string address;
};
struct UnlockFailed {};
struct Erased {};
struct Finished {};

using Observation = std::variant<Loaded, CertificateLoaded, JoinFailed, Admitted, IdentityAssigned,
                                 RaftIdChanged, RoleChanged, AddressesChanged, ManagersListed, ManagerFound,
                                 JoinHostAdded, UnlockFailed, Erased, Finished>;

// An observation that does not apply to the state changes nothing.
State next(State state, const Observation& observation);

}  // namespace membership
}  // namespace panal
