#include "engine/networks/networks.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "model/image_json.h"
#include "network/pool.h"

namespace panal {

const IpamPool* pool_of(const Network& n, bool ipv6) {
  for (const auto& pool : n.pools)
    if (auto container = parse_subnet(pool.subnet); container && container->base.ipv6 == ipv6) return &pool;
  return nullptr;
}

Task<Result<>> Networks::adopt_cluster_network(Network network) {
  const std::string id = network.id;
  for (const auto& [other, n] : networks_)
    if (other != id && n.driver == "overlay" && n.name == network.name) retire_cluster_network(other);
  const bool known = networks_.contains(id);
  networks_[id] = network;
  if (known) co_return Result<>{};
  co_return db_.put("cluster-network", id, encode_json(network));
}

void Networks::retire_cluster_network(const std::string& id) {
  if (const auto it = networks_.find(id); it != networks_.end() && it->second.driver == "overlay")
    it->second.name = id;
}

Task<void> Networks::forget_cluster_network(std::string id) {
  networks_.erase(id);
  members_.erase(id);
  (void)db_.erase("cluster-network", id);
  co_return;
}

Result<> Networks::load() {
  // Swarm networks are loaded too, because their containers are adopted before a manager sends the networks
  // again.
  for (const char* kind : {"cluster-network", "network"}) {
    TRY(const auto rows, db_.list(kind));
    for (const auto& [id, json] : rows) {
      auto row = decode_json<Network>(json);
      if (row)
        networks_[id] = std::move(*row);
      else  // The other networks must still load.
        log::error("msg=\"ignoring a network whose stored record cannot be read\" network={} error=\"{}\"",
                   id, row.error().message);
    }
  }
  return {};
}

// ---- Predefined networks

static std::map<std::string, std::string> default_bridge_options(const NetworkDefaults& defaults,
                                                                 const std::string& name) {
  const auto text = [](bool b) { return std::string(b ? "true" : "false"); };
  return {{"com.docker.network.bridge.default_bridge", "true"},
          {"com.docker.network.bridge.enable_icc", text(defaults.icc)},
          {"com.docker.network.bridge.enable_ip_masquerade", text(defaults.masquerade)},
          {"com.docker.network.bridge.host_binding_ipv4", defaults.host_ip},
          {"com.docker.network.bridge.name", name},
          {"com.docker.network.driver.mtu", std::to_string(defaults.mtu)}};
}

// The options and the subnet of the default bridge follow the daemon's settings. An unused default bridge
// also moves to another subnet if a new host route overlaps it.
Task<Result<>> Networks::reconcile_default_bridge(Network& network, bool has_running_containers) {
  const NetworkDefaults& defaults = options_.defaults;
  network.options = default_bridge_options(defaults, network.bridge);
  IpamPool wanted = network.pools.empty() ? IpamPool{} : network.pools[0];
  if (!defaults.bip.empty()) {
    const auto bip = parse_subnet(defaults.bip);
    if (!bip || bip->base.ipv6)
      co_return fail(Code::kInvalid,
                     "invalid bip: " + defaults.bip +
                         ": it must be an IPv4 address with a prefix length, such as 172.17.0.1/16");
    wanted = {.subnet = format_subnet(*bip), .gateway = format_ip(bip->base)};
  }
  if (const auto fixed = parse_subnet(defaults.fixed_cidr); fixed && defaults.bip.empty())
    if (const auto subnet = parse_subnet(wanted.subnet); !subnet || !subnet->contains(*fixed))
      wanted = {.subnet = format_subnet(*fixed)};
  wanted.ip_range = defaults.fixed_cidr;
  const auto overlaps_host_route = [&] {
    const auto subnet = parse_subnet(wanted.subnet);
    return defaults.bip.empty() && defaults.fixed_cidr.empty() && subnet &&
           !kernel_.interface_exists(network.bridge) &&
           std::ranges::any_of(host_routes(), [&](const IpSubnet& r) { return r.overlaps(*subnet); });
  };
  if (!network.pools.empty() && overlaps_host_route()) {
    log::warn("msg=\"the default bridge's subnet overlaps a host route; choosing another subnet\" subnet={}",
              wanted.subnet);
    wanted = {};
  }
  const bool ipv6 = defaults.ipv6 && kernel_.has_ipv6();
  if (defaults.ipv6 && !ipv6)
    log::warn("msg=\"IPv6 is disabled on the default bridge because the kernel does not support it\"");
  const IpamPool* const pool6 = pool_of(network, true);
  const bool same_ipv6 =
      ipv6 ? pool6 && (defaults.fixed_cidr6.empty() || pool6->subnet == defaults.fixed_cidr6) : !pool6;
  const bool same_ipv4 = !network.pools.empty() && wanted.subnet == network.pools[0].subnet &&
                         wanted.gateway == network.pools[0].gateway &&
                         wanted.ip_range == network.pools[0].ip_range;
  if (same_ipv4 && same_ipv6) co_return Result<>{};
  if (has_running_containers && !network.pools.empty()) {
    log::warn("msg=\"cannot change the default bridge's subnet while containers are running\" subnet={}",
              network.pools.at(0).subnet);
    co_return Result<>{};
  }
  const auto before = std::exchange(network.pools, {});
  networks_.erase(network.id);  // Its old subnet must not count as used.
  CO_TRY(IpamPool pool, choose_subnet(wanted, false));
  network.pools = {std::move(pool)};
  network.enable_ipv6 = ipv6;
  if (ipv6) {
    CO_TRY(IpamPool ipv6_pool, choose_subnet({.subnet = defaults.fixed_cidr6}, true));
    network.pools.push_back(std::move(ipv6_pool));
  }
  if (!before.empty() && kernel_.interface_exists(network.bridge))
    CO_TRYV(co_await kernel_.remove_bridge(network.bridge));
  co_return Result<>{};
}

Task<Result<>> Networks::remove_default_bridge() {
  const auto found = find("bridge");
  if (!found) co_return Result<>{};
  const Network network = **found;
  if (kernel_.interface_exists(network.bridge)) CO_TRYV(co_await kernel_.remove_bridge(network.bridge));
  networks_.erase(network.id);
  co_return db_.erase("network", network.id);
}

static constexpr const char* kDocker0 = "docker0";

// A network whose own bridge is called docker0 takes precedence over the alias.
void Networks::update_docker0_alias() {
  const bool is_claimed = std::ranges::any_of(
      networks_, [](const auto& n) { return n.second.driver == "bridge" && n.second.bridge == kDocker0; });
  kernel_.alias_as_docker0(is_claimed || is_disabled("bridge") ? "" : options_.bridge_name);
}

Task<Result<>> Networks::setup(bool has_running_containers) {
  CO_TRYV(co_await kernel_.setup());
  const auto predefined = [&](const char* name, const char* driver) -> Task<Result<>> {
    Network n;
    n.id = entropy_.hex_id();
    n.name = name;
    n.driver = driver;
    n.created = loop_.wall_now();
    for (const auto& [id, known] : networks_)
      if (known.name == name) n = known;
    const std::string before = encode_json(n);
    if (n.driver == "bridge") {
      n.bridge = options_.bridge_name;
      CO_TRYV(co_await reconcile_default_bridge(n, has_running_containers));
    }
    if (!networks_.contains(n.id) || encode_json(n) != before)
      CO_TRYV(db_.put("network", n.id, encode_json(n)));
    networks_[n.id] = n;
    co_return Result<>{};
  };
  const bool keeps_bridge = !options_.defaults.bridge && has_running_containers && !is_disabled("bridge");
  if (keeps_bridge) log::warn("msg=\"cannot remove the default bridge while containers are running\"");
  if (options_.defaults.bridge || keeps_bridge) {
    CO_TRYV(co_await predefined("bridge", "bridge"));
  } else {
    CO_TRYV(co_await remove_default_bridge());
  }
  CO_TRYV(co_await predefined("host", "host"));
  CO_TRYV(co_await predefined("none", "null"));
  for (const auto& [id, n] : networks_) {
    auto created = co_await ensure_host_interface(n);
    if (!created && n.name == "bridge") co_return created;
    if (!created)  // For example, IPv6 was disabled. The user can still remove this network.
      log::error("msg=\"failed to create the network\" network={} error=\"{}\"", n.name,
                 created.error().message);
  }
  update_docker0_alias();
  co_return Result<>{};
}

Result<const Network*> Networks::find(const std::string& name) const {
  const Network* by_prefix = nullptr;
  int matches = 0;
  if (const auto it = networks_.find(name); it != networks_.end()) return &it->second;
  for (const auto& [id, n] : networks_)
    if (n.name == name) return &n;
  for (const auto& [id, n] : networks_) {
    if (!name.empty() && id.starts_with(name)) {
      by_prefix = &n;
      ++matches;
    }
  }
  if (matches == 1) return by_prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "network " + name + " is ambiguous (" + std::to_string(matches) +
                                    " matches found on ID prefix)");
  return fail(Code::kNotFound, "network " + name + " not found");
}

// An endpoint stays on its network when another network takes the name.
const Network* Networks::network_of(const std::string& name, const Endpoint& endpoint) const {
  if (const auto it = networks_.find(endpoint.network_id); it != networks_.end()) return &it->second;
  const auto found = find(name);
  return found ? *found : nullptr;
}

const std::map<std::string, Networks::Member>& Networks::members(const std::string& network_id) const {
  static const std::map<std::string, Member> kNone;
  auto it = members_.find(network_id);
  return it == members_.end() ? kNone : it->second;
}

void Networks::add_default_options(const std::string& driver,
                                   std::map<std::string, std::string>& options) const {
  const auto& all = options_.defaults.driver_options;
  const auto found = all.find(driver.empty() || driver == "default" ? "bridge" : driver);
  if (found != all.end()) options.insert(found->second.begin(), found->second.end());
}

// The network keeps a copy of the configuration, because the configuration network may be recreated later.
Result<> Networks::apply_config_from(Network& network) const {
  for (const auto& [id, other] : networks_) {
    if (!other.config_only || other.name != network.config_from) continue;
    network.enable_ipv4 = other.enable_ipv4;
    network.enable_ipv6 = other.enable_ipv6;
    network.pools = other.pools;
    network.ipam_options = other.ipam_options;
    network.options = other.options;
    network.labels = other.labels;
    return {};
  }
  return fail(Code::kNotFound, "configuration network \"" + network.config_from + "\" does not exist");
}

Task<Result<std::string>> Networks::create(Network network) {
  if (network.name.empty()) co_return fail(Code::kInvalid, "network name cannot be empty");
  for (const char* is_port_reserved : {"default", "container"})
    if (network.name == is_port_reserved)
      co_return fail(Code::kForbidden, "network name '" + network.name + "' is reserved");
  if (network.name == "bridge" || network.name == "host" || network.name == "none")
    co_return fail(Code::kForbidden,
                   "operation is not permitted on predefined " + network.name + " network ");
  for (const auto& [id, other] : networks_)
    if (other.name == network.name)
      co_return fail(Code::kConflict, "network with name " + network.name + " already exists");
  if (network.driver.empty() || network.driver == "default") network.driver = "bridge";
  if (network.id.empty()) network.id = entropy_.hex_id();
  network.created = loop_.wall_now();
  if (!network.config_from.empty()) CO_TRYV(apply_config_from(network));
  if (network.config_only) {
    network.driver = "null";
    for (const auto& pool : network.pools)
      if (!pool.subnet.empty()) CO_TRYV(validate_pool(pool));
  } else {
    if (network.driver == "host" || network.driver == "null")
      co_return fail(Code::kForbidden, "only one instance of \"" + network.driver + "\" network is allowed");
    if (network.driver != "bridge" && !uses_parent_interface(network.driver))
      co_return fail(Code::kNotFound,
                     "could not find plugin " + network.driver + " in v1 plugin registry: plugin not found");
    if (network.enable_ipv6 && !kernel_.has_ipv6())
      co_return fail(Code::kInvalid, "IPv6 is not enabled on this host's kernel");
    // Otherwise it would adopt the default bridge.
    if (bridge_options_of(network).name == kDocker0) kernel_.alias_as_docker0("");
    auto chosen = choose_interface(network);
    if (chosen) chosen = choose_subnets(network);
    if (!chosen) {
      update_docker0_alias();
      co_return std::unexpected(chosen.error());
    }
  }
  CO_TRYV(db_.put("network", network.id,
                  // Persist the intent first: after a crash, setup() creates the interface.
                  encode_json(network)));
  const Database::WriteSequence write = db_.begin_sync();
  networks_[network.id] = network;
  if (auto created = co_await ensure_host_interface(network); !created) {
    networks_.erase(network.id);
    (void)db_.erase("network", network.id);
    (void)co_await remove_host_interface(network);
    co_return std::unexpected(created.error());
  }
  events_.publish("network", "create", network.id, {{"name", network.name}, {"type", network.driver}});
  CO_TRYV(co_await db_.wait_synced(write));
  co_return network.id;
}

Task<Result<>> Networks::remove(const std::string& name) {
  CO_TRY(const Network* found, find(name));
  const Network network = *found;
  if (network.name == "bridge" || network.name == "host" || network.name == "none")
    co_return fail(Code::kForbidden, network.name + " is a pre-defined network and cannot be removed");
  if (auto& members = members_[network.id]; !members.empty())
    co_return fail(Code::kForbidden, "error while removing network: network " + network.name +
                                         " has active endpoints (name:\"" +
                                         members.begin()->second.container_name + "\" id:\"" +
                                         members.begin()->second.endpoint_id.substr(0, 12) + "\")");
  if (network.config_only && std::ranges::any_of(networks_, [&](const auto& other) {
        return other.second.config_from == network.name;
      }))
    co_return fail(Code::kForbidden, "configuration network \"" + network.name + "\" is in use");
  // The record is erased last. After a crash, setup() recreates the bridge, and no bridge is left without a
  // record.
  networks_.erase(network.id);
  Result<> removed = co_await remove_host_interface(network);
  if (removed) removed = db_.erase("network", network.id);
  if (!removed) {
    networks_[network.id] = network;
    (void)co_await ensure_host_interface(network);
    co_return removed;
  }
  members_.erase(network.id);
  if (network.bridge == kDocker0) update_docker0_alias();
  events_.publish("network", "destroy", network.id, {{"name", network.name}, {"type", network.driver}});
  co_return Result<>{};
}

}  // namespace panal
