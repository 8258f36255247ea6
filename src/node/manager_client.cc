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
  if (deps_.identity.is_locked()) return addresses;  // The node has no certificate to connect with.
  const auto add = [&](const std::string& address) {
    if (!address.empty() && std::ranges::find(addresses, address) == addresses.end())
      addresses.push_back(address);
  };

  const ManagerPtr& manager = deps_.host.manager();
  if (deps_.directory.settings().uses_tunnel()) {
    // The leader calls itself at its address outside the tunnel. Such a call does not use the network, so it
    // works even if the tunnel is broken.
    if (manager) add(manager->is_leader() ? deps_.membership().manager_address() : manager->leader_address());
    std::ranges::for_each(deps_.directory.manager_addresses(), add);
    return addresses;
  }

  if (manager) {
    add(manager->leader_address());
    add(deps_.membership().manager_address());
  }
  std::ranges::for_each(preferred_, add);
  for (const auto& [id, address] : deps_.membership().managers) add(address);
  if (manager) std::ranges::for_each(manager->other_addresses(), add);
  return addresses;
}

// Each round calls the managers in turn until one succeeds or names the leader. The next round starts with
// that address.
Task<Result<std::string>> ManagerClient::call_leader(std::string method, std::string request,
                                                     OnRejection on_rejection) {
  Error last_error{Code::kUnavailable, "no manager responded"};
  std::string redirect;
  const MonoTime deadline = deps_.loop.now() + kLeaderCallRetryPeriod;
  for (int round = 0; round < kMaxLeaderCallRounds && deps_.loop.now() < deadline && !aborting_; ++round) {
    auto addresses = manager_addresses();
    if (!redirect.empty()) addresses.insert(addresses.begin(), std::exchange(redirect, {}));

    size_t forbidden = 0;
    for (const auto& address : addresses) {
      auto response = co_await deps_.transport.call(address, method, request, kLeaderCallTimeout);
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
    if (redirect.empty() || round > 0) co_await deps_.loop.sleep(kLeaderCallRetryDelay);
  }
  co_return fail(last_error);
}

Task<Result<>> ManagerClient::join_raft_group() {
  const Membership& membership = deps_.membership();
  MemberRequest request{.raft_id = membership.raft_id};
  while (request.address != membership.manager_address()) {  // The node may move during the call.
    request.address = membership.manager_address();
    CO_TRYV(co_await call_leader(kMemberMethod, encode_json(request), OnRejection::kRetry));
  }
  co_return Result<>{};
}

Task<Result<>> ManagerClient::leave_raft_group() {
  const MemberRequest request{.raft_id = deps_.membership().raft_id, .remove = true};
  CO_TRYV(co_await call_leader(kMemberMethod, encode_json(request), OnRejection::kRetry));
  co_return Result<>{};
}

Task<void> ManagerClient::notify_leave() {
  const MonoTime deadline = deps_.loop.now() + kNotifyLeaveTimeout;
  for (const auto& address : manager_addresses()) {
    if (deps_.loop.now() >= deadline) break;
    if (co_await deps_.transport.call(address, kLeaveMethod, "", kNotifyLeaveTimeout / 2)) break;
  }
}

}  // namespace panal
