#include "engine/networks/default_bridge.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static std::map<std::string, std::string> default_bridge_options(const NetworkDefaults& defaults,
                                                                 const std::string& name) {
  const auto text = [](bool value) { return std::string(value ? "true" : "false"); };
  return {{"com.docker.network.bridge.default_bridge", "true"},
          {"com.docker.network.bridge.enable_icc", text(defaults.icc)},
          {"com.docker.network.bridge.enable_ip_masquerade", text(defaults.masquerade)},
          {"com.docker.network.bridge.host_binding_ipv4", defaults.host_ip},
          {"com.docker.network.bridge.name", name},
          {"com.docker.network.driver.mtu", std::to_string(defaults.mtu)}};
}

// Returns the IPv4 pool that follows from the settings bip and fixed-cidr and from the network's current
// pool. The caller chooses the subnet or the gateway if the result has none.
Result<IpamPool> DefaultBridge::desired_ipv4_pool(const Network& network) const {
  const NetworkDefaults& defaults = options_.defaults;
  IpamPool wanted = network.pools.empty() ? IpamPool{} : network.pools[0];
  if (!defaults.bip.empty()) {
    const auto bip = parse_subnet(defaults.bip);
    if (!bip || bip->base.ipv6)
      return fail(Code::kInvalid,
                  "invalid bip: " + defaults.bip +
                      ": it must be an IPv4 address with a prefix length, such as 172.17.0.1/16");
    wanted = {.subnet = format_subnet(*bip), .gateway = format_ip(bip->base)};
  }
  // Without bip, fixed-cidr becomes the subnet unless the current subnet already contains it.
  if (const auto fixed = parse_subnet(defaults.fixed_cidr); fixed && defaults.bip.empty())
    if (const auto subnet = parse_subnet(wanted.subnet); !subnet || !subnet->contains(*fixed))
      wanted = {.subnet = format_subnet(*fixed)};
  wanted.ip_range = defaults.fixed_cidr;

  // A subnet that was chosen automatically gives way to a new host route, unless the bridge still exists.
  const auto subnet = parse_subnet(wanted.subnet);
  const bool is_automatic = defaults.bip.empty() && defaults.fixed_cidr.empty();
  if (is_automatic && subnet && !kernel_.interface_exists(network.bridge) &&
      subnets_.overlaps_host_route(*subnet)) {
    log::warn("the default bridge's subnet overlaps a host route; choosing another subnet",
              {{"subnet", wanted.subnet}});
    wanted = {};
  }
  return wanted;
}

Task<Result<>> DefaultBridge::reconcile(Network& network, bool has_running_containers) {
  const NetworkDefaults& defaults = options_.defaults;
  network.bridge = options_.bridge_name;
  network.options = default_bridge_options(defaults, network.bridge);
  CO_TRY(const IpamPool wanted, desired_ipv4_pool(network));
  const bool ipv6 = defaults.ipv6 && kernel_.has_ipv6();
  if (defaults.ipv6 && !ipv6)
    log::warn("IPv6 is disabled on the default bridge because the kernel does not support it");

  const IpamPool* const pool6 = pool_of(network, /*ipv6=*/true);
  // Without fixed-cidr-v6, any existing IPv6 subnet is acceptable.
  const bool same_ipv6 =
      ipv6 ? pool6 && (defaults.fixed_cidr6.empty() || pool6->subnet == defaults.fixed_cidr6) : !pool6;
  const bool same_ipv4 = !network.pools.empty() && wanted.subnet == network.pools[0].subnet &&
                         wanted.gateway == network.pools[0].gateway &&
                         wanted.ip_range == network.pools[0].ip_range;
  if (same_ipv4 && same_ipv6) co_return Result<>{};
  if (has_running_containers && !network.pools.empty()) {
    log::warn("cannot change the default bridge's subnet while containers are running",
              {{"subnet", network.pools.at(0).subnet}});
    co_return Result<>{};
  }

  const auto before = std::exchange(network.pools, {});
  registry_.erase(network.id);  // Its old subnet must not count as used.
  CO_TRY(IpamPool pool, subnets_.choose_subnet(wanted, /*ipv6=*/false));
  network.pools = {std::move(pool)};
  network.enable_ipv6 = ipv6;
  if (ipv6) {
    CO_TRY(IpamPool ipv6_pool, subnets_.choose_subnet({.subnet = defaults.fixed_cidr6}, /*ipv6=*/true));
    network.pools.push_back(std::move(ipv6_pool));
  }
  // The existing interface still has the addresses of the old pools.
  if (!before.empty() && kernel_.interface_exists(network.bridge))
    CO_TRYV(co_await kernel_.remove_bridge(network.bridge));
  co_return Result<>{};
}

void DefaultBridge::update_docker0_alias() {
  const bool is_claimed = std::ranges::any_of(registry_.all(), [](const auto& entry) {
    return entry.second.driver == "bridge" && entry.second.bridge == kDocker0Interface;
  });
  kernel_.alias_as_docker0(is_claimed || !registry_.find("bridge") ? "" : options_.bridge_name);
}

}  // namespace panal
