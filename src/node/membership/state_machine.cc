#include "node/membership/state_machine.h"

#include <algorithm>

#include "base/host_port.h"

namespace panal {

std::string NodeAddresses::manager_address() const { return HostPort{address, port}.text(); }

const std::string* Membership::address_of_manager(const std::string& id) const {
  const auto found = std::ranges::find(managers, id, &ManagerList::value_type::first);
  return found == managers.end() ? nullptr : &found->second;
}

Error swarm_locked_error() {
  return {Code::kUnavailable,
          "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm "
          "unlock\" to unlock it."};
}

namespace membership {

using enum Phase;

static constexpr size_t kMaxJoinHosts = 8;

static bool is_in(const State& state, std::initializer_list<Phase> phases) {
  return std::ranges::count(phases, state.phase) > 0;
}

bool State::is_changing_membership() const {
  return is_in(*this, {kEntering, kUnlocking, kRecovering, kLeaving});
}

// ---- Requests

static bool is_busy(const State& state) {
  return state.is_changing_membership() || state.is_changing_certificate();
}

static std::unexpected<Error> operation_in_progress(const State& state) {
  if (state.is_changing_certificate())
    return fail(Code::kUnavailable,
                "this node is changing its role or renewing its certificate: try again in a few seconds");
  return fail(Code::kUnavailable,
              "another swarm init, join, leave or restore is in progress on this node: try again when it has "
              "finished");
}

static std::unexpected<Error> not_in_swarm() {
  return fail(Code::kUnavailable, "This node is not part of a swarm");
}

static Result<Phase> begin_entering(const State& state, Request request) {
  const bool is_join = request == Request::kJoin;
  if (is_join ? state.is_changing_membership() : is_busy(state)) return operation_in_progress(state);
  if (is_in(state, {kInactive, kJoinFailed})) return is_join ? kJoining : kEntering;
  const std::string purpose =
      request == Request::kRestore ? "to leave it first." : "to leave this swarm and join another one.";
  return fail(Code::kUnavailable,
              "This node is already part of a swarm. Use \"docker swarm leave\" " + purpose);
}

static Result<Phase> begin_recovery(const State& state) {
  if (is_busy(state)) return operation_in_progress(state);
  if (state.phase == kLocked) return fail(swarm_locked_error());
  // A node without a Raft ID has no Raft log from which to recover.
  if (state.membership.raft_id == 0)
    return fail(Code::kInvalid, "--force-new-cluster can only be used on a node that is or was a manager");
  return kRecovering;
}

static Result<Phase> begin_leaving(const State& state, Request request) {
  if (is_in(state, {kJoining, kJoinFailed})) return kInactive;  // The join has not taken effect.
  if (!state.is_member()) return not_in_swarm();
  if (state.phase == kLocked && request != Request::kForceLeave)
    return fail(Code::kUnavailable,
                "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this "
                "message.");
  if (is_busy(state)) return operation_in_progress(state);
  return kLeaving;
}

static Result<Phase> next_phase(const State& state, Request request) {
  switch (request) {
    case Request::kInit:
    case Request::kRestore:
    case Request::kJoin:
      return begin_entering(state, request);
    case Request::kRecover:
      return begin_recovery(state);
    case Request::kLeave:
    case Request::kForceLeave:
      return begin_leaving(state, request);
    case Request::kUnlock:
      if (state.is_changing_membership()) return operation_in_progress(state);
      if (state.phase != kLocked) return fail(Code::kConflict, "swarm is not locked");
      return kUnlocking;
    case Request::kChangeAddresses:
      if (!state.is_member()) return not_in_swarm();
      if (state.phase == kLocked) return fail(swarm_locked_error());
      if (state.is_changing_membership()) return operation_in_progress(state);
      return state.phase;
    case Request::kRenew:
    case Request::kChangeRole:
      if (state.phase != kActive) return operation_in_progress(state);
      return request == Request::kRenew ? kRenewing : kChangingRole;
  }
  std::unreachable();
}

Result<State> next(State state, Request request) {
  TRY(state.phase, next_phase(state, request));
  state.join_error.clear();
  return state;
}

// ---- Observations

static void observe(State& state, const Loaded& loaded) {
  if (state.phase == kInactive) state = {loaded.is_locked ? kLocked : kActive, loaded.membership};
}

// The certificate decides the role. If a crash interrupted a role change, the node repeats the change later.
static void observe(State& state, const CertificateLoaded& certificate) {
  if (!is_in(state, {kActive, kUnlocking})) return;
  if (!certificate.is_for_manager) state.membership.raft_id = 0;
  state.membership.role = state.membership.raft_id != 0 ? NodeRole::kManager : NodeRole::kWorker;
}

// A join that fails after the admission has already made the node inactive.
static void observe(State& state, const JoinFailed& failure) {
  if (is_in(state, {kJoining, kInactive}))
    state = {failure.background_error.empty() ? kInactive : kJoinFailed, {}, failure.background_error};
}

static void observe(State& state, Admitted) {
  if (state.phase == kJoining) state.phase = kEntering;
}

static void observe(State& state, const IdentityAssigned& assigned) {
  if (state.phase == kEntering) state.membership = assigned.membership;
}

static void observe(State& state, RaftIdChanged changed) {
  if (state.is_member() && is_in(state, {kEntering, kChangingRole}))
    state.membership.raft_id = changed.raft_id;
}

static void observe(State& state, RoleChanged changed) {
  if (state.is_changing_certificate()) state.membership.role = changed.role;
}

static void update_own_entry(Membership& membership) {
  for (auto& [id, address] : membership.managers)
    if (id == membership.node_id) address = membership.manager_address();
}

static void observe(State& state, const AddressesChanged& changed) {
  if (!state.is_member()) return;
  Membership& membership = state.membership;
  membership.has_moved |= changed.addresses.manager_address() != membership.manager_address();
  static_cast<NodeAddresses&>(membership) = changed.addresses;
  update_own_entry(membership);
}

static void observe(State& state, const ManagersListed& listed) {
  if (!state.is_member() || listed.managers.empty()) return;
  state.membership.managers = listed.managers;
  update_own_entry(state.membership);  // The list may predate this node's move.
}

static void observe(State& state, const ManagerFound& found) {
  if (!state.is_member()) return;
  ManagerList& managers = state.membership.managers;
  const auto known = std::ranges::find(managers, found.node_id, &ManagerList::value_type::first);
  if (known == managers.end())
    managers.emplace_back(found.node_id, found.address);
  else
    known->second = found.address;
}

// The newest host comes first, and the oldest are dropped.
static void observe(State& state, const JoinHostAdded& added) {
  if (!state.is_member()) return;
  std::vector<std::string>& hosts = state.membership.join_hosts;
  std::erase(hosts, added.address);
  hosts.insert(hosts.begin(), added.address);
  if (hosts.size() > kMaxJoinHosts) hosts.resize(kMaxJoinHosts);
}

static void observe(State& state, UnlockFailed) {
  if (state.phase == kUnlocking) state.phase = kLocked;
}

static void observe(State& state, Erased) {
  if (is_in(state, {kEntering, kLeaving})) state.membership = {};
}

static void observe(State& state, Finished) {
  if (is_busy(state)) state.phase = state.is_member() ? kActive : kInactive;
}

State next(State state, const Observation& observation) {
  std::visit([&state](const auto& alternative) { observe(state, alternative); }, observation);
  return state;
}

}  // namespace membership
}  // namespace panal
