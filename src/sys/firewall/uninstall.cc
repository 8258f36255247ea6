// Removes what HostFirewall added, when the package is removed.
#include <algorithm>

#include "sys/firewall/firewalld.h"
#include "sys/firewall/forwarding.h"
#include "sys/firewall/iptables.h"
#include "sys/firewall/iptables_nft.h"
#include "sys/firewall/options.h"
#include "sys/firewall/other_bridges.h"
#include "sys/firewall/state.h"

namespace panal::firewall {
namespace {

// Returns whether the host has a bridge of Docker or of another container or VM manager. Such a program found
// forwarding enabled when it started, and would have enabled it otherwise.
Result<bool> others_need_forwarding() {
  TRY(const auto bridges, list_other_bridges());
  return std::ranges::any_of(
      bridges, [](const std::string& name) { return name.starts_with("docker") || is_managed_bridge(name); });
}

// Implements remove_firewall_rules(). Forwarding is disabled before the rule that drops other traffic is
// removed.
Task<Result<>> uninstall(AsioLoop& loop, std::string exec_root) {
  CO_TRY(FirewallState state, load_state(exec_root));
  CO_TRY(const bool keep_forwarding, others_need_forwarding());
  for (const IpVersion version : {IpVersion::k4, IpVersion::k6}) {
    if (state.owns_forwarding(version) && !keep_forwarding) CO_TRYV(disable_forwarding(version));
    // If forwarding stays on, Docker gets the DROP policy that it would have set when enabling it.
    const FilterSpec spec{.enabled = false, .hand_over_to_docker = keep_forwarding};
    CO_TRYV(co_await reconcile_iptables(loop, version, spec));
    CO_TRYV(remove_unused_nft_filter(version));
  }
  if (state != FirewallState{}) CO_TRYV(save_state(exec_root, {}));
  Firewalld firewalld(loop);
  co_return co_await firewalld.uninstall();
}

Task<void> uninstall_and_stop(AsioLoop& loop, std::string exec_root, Result<>& result) {
  co_await loop.yield();  // stop() has an effect only once the loop runs
  result = co_await uninstall(loop, std::move(exec_root));
  loop.stop();
}

}  // namespace
}  // namespace panal::firewall

namespace panal {

Result<> remove_firewall_rules(const std::string& exec_root) {
  AsioLoop loop;
  Scope scope;
  Result<> result;
  scope.spawn(firewall::uninstall_and_stop(loop, exec_root, result));
  loop.run();
  if (!result) return fail(wrap("remove firewall rules", result.error()));
  return {};
}

}  // namespace panal
