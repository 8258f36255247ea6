#include "node/manager_client.h"

#include <algorithm>

#include "ca/join_messages.h"
#include "manager/leader_errors.h"

namespace panal {

static constexpr int kMaxLeaderCallRounds = 20;
static constexpr Duration kLeaderCallTimeout = 20s;
// No further round starts after this time. Each round takes long if all managers have moved.
static constexpr Duration kLeaderCallRetryPeriod = 60s;
static constexpr Duration kLeaderCallRetryDelay = 300ms;
static constexpr Duration kNotifyLeaveTimeout = 2s;

std::vector<std::string> ManagerClient::manager_addresses() const {
  std::vector<std::string> addresses;
  if (identity_.is_locked()) return addresses;  // The node has no certificate to connect with.
  const auto add = [&](const std::string& address) {
    if (!address.empty() && std::ranges::find(addresses, address) == addresses.end())
      addresses.push_back(address);
  };

  const ManagerPtr& manager = host_.manager();
  if (directory_.settings().uses_tunnel()) {
    // The leader calls itself at its address outside the tunnel. Such a call does not use the network, so it
    // works even if the tunnel is broken.
    if (manager)
      add(manager->is_leader() ? identity_.membership().manager_address() : manager->leader_address());
    std::ranges::for_each(directory_.manager_addresses(), add);
    return addresses;
  }

  if (manager) {
    add(manager->leader_address());
    add(identity_.membership().manager_address());
  }
  std::ranges::for_each(preferred_, add);
  for (const auto& [id, address] : identity_.membership().managers) add(address);
  if (manager) std::ranges::for_each(manager->other_addresses(), add);
  return addresses;
}

// A node whose certificate has expired may be unable to enter the tunnel, so the addresses outside it come
// first. On either transport, it cannot ask a join host whether a manager is there.
std::vector<std::string> ManagerClient::recovery_addresses() const {
  const bool uses_tunnel = directory_.settings().uses_tunnel();
  std::vector<std::string> addresses = uses_tunnel ? outer_addresses_() : manager_addresses();
  for (const std::string& address : uses_tunnel ? manager_addresses() : identity_.membership().join_hosts)
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  return addresses;
}

bool ManagerClient::is_raft_member() const {
  return host_.manager() && host_.manager()->is_member(identity_.membership().raft_id);
}

Task<Result<>> ManagerClient::propose(Command command) {
  CO_TRY(const ManagerPtr manager, host_.require_manager());
  co_return co_await manager->propose(std::move(command));
}

// Each round calls the managers in turn until one succeeds or names the leader. The next round starts with
// that address.
Task<Result<std::string>> ManagerClient::call_leader(std::string method, std::string request,
                                                     OnRejection on_rejection) {
  Error last_error{Code::kUnavailable, "no manager responded"};
  std::string redirect;
  const MonoTime deadline = loop_.now() + kLeaderCallRetryPeriod;
  for (int round = 0; round < kMaxLeaderCallRounds && loop_.now() < deadline && !aborting_; ++round) {
    auto addresses = manager_addresses();
    if (!redirect.empty()) addresses.insert(addresses.begin(), std::exchange(redirect, {}));

    size_t forbidden = 0;
    for (const auto& address : addresses) {
      auto response = co_await transport_.call(address, method, request, kLeaderCallTimeout);
      if (response) co_return response;
      last_error = response.error();
      forbidden += last_error.code == Code::kForbidden;

      const bool is_temporary = last_error.code == Code::kUnavailable || last_error.code == Code::kTimeout;
      if (!is_temporary && on_rejection == OnRejection::kFail) co_return response;
      redirect = parse_leader_redirect(last_error).value_or("");
      if (!redirect.empty()) break;
    }

    if (forbidden > 0 && forbidden == addresses.size()) break;  // No manager knows this node any more.
    // A new leader redirects to itself until it is ready, so only the first redirect is followed at once.
    if (redirect.empty() || round > 0) co_await loop_.sleep(kLeaderCallRetryDelay);
  }
  co_return fail(last_error);
}

Task<Result<>> ManagerClient::join_raft_group() {
  const Membership& membership = identity_.membership();
  MemberRequest request{.raft_id = membership.raft_id};
  while (request.address != membership.manager_address()) {  // The node may move during the call.
    request.address = membership.manager_address();
    CO_TRYV(co_await call_leader(kMemberMethod, encode_json(request), OnRejection::kRetry));
  }
  co_return Result<>{};
}

Task<Result<>> ManagerClient::leave_raft_group() {
  const MemberRequest request{.raft_id = identity_.membership().raft_id, .remove = true};
  CO_TRYV(co_await call_leader(kMemberMethod, encode_json(request), OnRejection::kRetry));
  co_return Result<>{};
}

Task<void> ManagerClient::notify_leave() {
  const MonoTime deadline = loop_.now() + kNotifyLeaveTimeout;
  for (const auto& address : manager_addresses()) {
    if (loop_.now() >= deadline) break;
    if (co_await transport_.call(address, kLeaveMethod, "", kNotifyLeaveTimeout / 2)) break;
  }
}

}  // namespace panal
