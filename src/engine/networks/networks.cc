#include "engine/networks/networks.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "model/image_json.h"
#include "network/pool.h"

namespace panal {

const IpamPool* pool_of(const Network& n, bool six) {
  for (const auto& pool : n.pools)
    if (auto c = parse_subnet(pool.subnet); c && c->base.six == six) return &pool;
  return nullptr;
}

Task<Result<>> Networks::adopt_cluster_network(Network network) {
  const std::string id = network.id;
  for (const auto& [other, n] : networks_)
    if (other != id && n.driver == "overlay" && n.name == network.name) retire_cluster_network(other);
  const bool known = networks_.contains(id);
  networks_[id] = network;
  if (known) co_return Result<>{};
  co_return db_.put("cluster-network", id, to_text(network));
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
  // Those of the cluster, too: containers on them are adopted before a manager tells of them again.
  for (const char* kind : {"cluster-network", "network"}) {
    TRY(const auto rows, db_.all(kind));
    for (const auto& [id, json] : rows) {
      auto row = from_text<Network>(json);
      if (row)
        networks_[id] = std::move(*row);
      else  // must not take the others along
        log::error("msg=\"ignoring a network whose stored record cannot be read\" network={} error=\"{}\"",
                   id, row.error().message);
    }
  }
  return {};
}

// ---- the predefined ones

static std::map<std::string, std::string> default_bridge_options(const NetworkDefaults& d,
                                                                 const std::string& name) {
  const auto text = [](bool b) { return std::string(b ? "true" : "false"); };
  return {{"com.docker.network.bridge.default_bridge", "true"},
          {"com.docker.network.bridge.enable_icc", text(d.icc)},
          {"com.docker.network.bridge.enable_ip_masquerade", text(d.masquerade)},
          {"com.docker.network.bridge.host_binding_ipv4", d.host_ip},
          {"com.docker.network.bridge.name", name},
          {"com.docker.network.driver.mtu", std::to_string(d.mtu)}};
}

// Its options follow the daemon's. Its subnet does, too, and gives way to a route that the host has
// meanwhile, as long as nobody uses it.
Task<Result<>> Networks::settle_default_bridge(Network& n, bool containers_run) {
  const NetworkDefaults& d = paths_.defaults;
  n.options = default_bridge_options(d, n.bridge);
  IpamPool wanted = n.pools.empty() ? IpamPool{} : n.pools[0];
  if (!d.bip.empty()) {
    const auto bip = parse_subnet(d.bip);
    if (!bip || bip->base.six)
      co_return fail(Code::kInvalid,
                     "invalid bip: " + d.bip +
                         ": it must be an IPv4 address with a prefix length, such as 172.17.0.1/16");
    wanted = {.subnet = subnet_text(*bip), .gateway = ip_text(bip->base)};
  }
  if (const auto fixed = parse_subnet(d.fixed_cidr); fixed && d.bip.empty())
    if (const auto subnet = parse_subnet(wanted.subnet); !subnet || !subnet->contains(*fixed))
      wanted = {.subnet = subnet_text(*fixed)};
  wanted.ip_range = d.fixed_cidr;
  const auto in_way = [&] {
    const auto subnet = parse_subnet(wanted.subnet);
    return d.bip.empty() && d.fixed_cidr.empty() && subnet && !kernel_.interface_exists(n.bridge) &&
           std::ranges::any_of(host_routes(), [&](const IpSubnet& r) { return r.overlaps(*subnet); });
  };
  if (!n.pools.empty() && in_way()) {
    log::warn("msg=\"the default bridge's subnet overlaps a host route; choosing another subnet\" subnet={}",
              wanted.subnet);
    wanted = {};
  }
  const bool six = d.ipv6 && kernel_.has_ipv6();
  if (d.ipv6 && !six)
    log::warn("msg=\"IPv6 is disabled on the default bridge because the kernel does not support it\"");
  const IpamPool* const pool6 = pool_of(n, true);
  const bool same6 = six ? pool6 && (d.fixed_cidr6.empty() || pool6->subnet == d.fixed_cidr6) : !pool6;
  const bool same = !n.pools.empty() && wanted.subnet == n.pools[0].subnet &&
                    wanted.gateway == n.pools[0].gateway && wanted.ip_range == n.pools[0].ip_range;
  if (same && same6) co_return Result<>{};
  if (containers_run && !n.pools.empty()) {
    log::warn("msg=\"cannot change the default bridge's subnet while containers are running\" subnet={}",
              n.pools.at(0).subnet);
    co_return Result<>{};
  }
  const auto before = std::exchange(n.pools, {});
  networks_.erase(n.id);  // it does not stand in its own way
  CO_TRY(IpamPool pool, choose_subnet(wanted, false));
  n.pools = {std::move(pool)};
  n.enable_ipv6 = six;
  if (six) {
    CO_TRY(IpamPool more, choose_subnet({.subnet = d.fixed_cidr6}, true));
    n.pools.push_back(std::move(more));
  }
  if (!before.empty() && kernel_.interface_exists(n.bridge))
    CO_TRYV(co_await kernel_.remove_bridge(n.bridge));
  co_return Result<>{};
}

Task<Result<>> Networks::remove_default_bridge() {
  const auto found = find("bridge");
  if (!found) co_return Result<>{};
  const Network n = **found;
  if (kernel_.interface_exists(n.bridge)) CO_TRYV(co_await kernel_.remove_bridge(n.bridge));
  networks_.erase(n.id);
  co_return db_.erase("network", n.id);
}

static constexpr const char* kDocker0 = "docker0";

// A network whose own bridge is called docker0 has the first claim to the name.
void Networks::update_docker0_alias() {
  const bool is_claimed = std::ranges::any_of(
      networks_, [](const auto& n) { return n.second.driver == "bridge" && n.second.bridge == kDocker0; });
  kernel_.alias_as_docker0(is_claimed || is_off("bridge") ? "" : paths_.bridge_name);
}

Task<Result<>> Networks::setup(bool containers_run) {
  CO_TRYV(co_await kernel_.setup());
  const auto predefined = [&](const char* name, const char* driver) -> Task<Result<>> {
    Network n;
    n.id = entropy_.hex_id(), n.name = name, n.driver = driver, n.created = loop_.wall_now();
    for (const auto& [id, known] : networks_)
      if (known.name == name) n = known;
    const std::string before = to_text(n);
    if (n.driver == "bridge") {
      n.bridge = paths_.bridge_name;
      CO_TRYV(co_await settle_default_bridge(n, containers_run));
    }
    if (!networks_.contains(n.id) || to_text(n) != before) CO_TRYV(db_.put("network", n.id, to_text(n)));
    networks_[n.id] = n;
    co_return Result<>{};
  };
  const bool stays = !paths_.defaults.bridge && containers_run && !is_off("bridge");
  if (stays) log::warn("msg=\"cannot remove the default bridge while containers are running\"");
  if (paths_.defaults.bridge || stays) {
    CO_TRYV(co_await predefined("bridge", "bridge"));
  } else {
    CO_TRYV(co_await remove_default_bridge());
  }
  CO_TRYV(co_await predefined("host", "host"));
  CO_TRYV(co_await predefined("none", "null"));
  for (const auto& [id, n] : networks_) {
    auto made = co_await ensure_kernel(n);
    if (!made && n.name == "bridge") co_return made;
    if (!made)  // IPv6 has been switched off, say: the others work, and this one can be removed
      log::error("msg=\"failed to create the network\" network={} error=\"{}\"", n.name,
                 made.error().message);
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
    if (!name.empty() && id.starts_with(name)) by_prefix = &n, ++matches;
  }
  if (matches == 1) return by_prefix;
  if (matches > 1)
    return fail(Code::kInvalid, "network " + name + " is ambiguous (" + std::to_string(matches) +
                                    " matches found on ID prefix)");
  return fail(Code::kNotFound, "network " + name + " not found");
}

// Whoever is on a network stays on that one when another takes its name.
const Network* Networks::network_of(const std::string& name, const Endpoint& e) const {
  if (const auto it = networks_.find(e.network_id); it != networks_.end()) return &it->second;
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
  const auto& all = paths_.defaults.driver_options;
  const auto found = all.find(driver.empty() || driver == "default" ? "bridge" : driver);
  if (found != all.end()) options.insert(found->second.begin(), found->second.end());
}

// What the network was made with stays its own: the other one may be made anew meanwhile.
Result<> Networks::take_configuration(Network& n) const {
  for (const auto& [id, other] : networks_) {
    if (!other.config_only || other.name != n.config_from) continue;
    n.enable_ipv4 = other.enable_ipv4;
    n.enable_ipv6 = other.enable_ipv6;
    n.pools = other.pools;
    n.ipam_options = other.ipam_options;
    n.options = other.options;
    n.labels = other.labels;
    return {};
  }
  return fail(Code::kNotFound, "configuration network \"" + n.config_from + "\" does not exist");
}

Task<Result<std::string>> Networks::create(Network n) {
  if (n.name.empty()) co_return fail(Code::kInvalid, "network name cannot be empty");
  for (const char* reserved : {"default", "container"})
    if (n.name == reserved) co_return fail(Code::kForbidden, "network name '" + n.name + "' is reserved");
  if (n.name == "bridge" || n.name == "host" || n.name == "none")
    co_return fail(Code::kForbidden, "operation is not permitted on predefined " + n.name + " network ");
  for (const auto& [id, other] : networks_)
    if (other.name == n.name)
      co_return fail(Code::kConflict, "network with name " + n.name + " already exists");
  if (n.driver.empty() || n.driver == "default") n.driver = "bridge";
  if (n.id.empty()) n.id = entropy_.hex_id();
  n.created = loop_.wall_now();
  if (!n.config_from.empty()) CO_TRYV(take_configuration(n));
  if (n.config_only) {
    n.driver = "null";
    for (const auto& pool : n.pools)
      if (!pool.subnet.empty()) CO_TRYV(check_pool(pool));
  } else {
    if (n.driver == "host" || n.driver == "null")
      co_return fail(Code::kForbidden, "only one instance of \"" + n.driver + "\" network is allowed");
    if (n.driver != "bridge" && !shares_parent(n.driver))
      co_return fail(Code::kNotFound,
                     "could not find plugin " + n.driver + " in v1 plugin registry: plugin not found");
    if (n.enable_ipv6 && !kernel_.has_ipv6())
      co_return fail(Code::kInvalid, "IPv6 is not enabled on this host's kernel");
    if (options_of(n).name == kDocker0) kernel_.alias_as_docker0("");  // or it would adopt the default bridge
    auto chosen = choose_interface(n);
    if (chosen) chosen = choose_subnets(n);
    if (!chosen) {
      update_docker0_alias();
      co_return std::unexpected(chosen.error());
    }
  }
  CO_TRYV(db_.put("network", n.id,
                  to_text(n)));  // announced before it is made: a crash leaves a row that setup() completes
  const Database::Written announced = db_.begin_sync();
  networks_[n.id] = n;
  if (auto made = co_await ensure_kernel(n); !made) {
    networks_.erase(n.id);
    (void)db_.erase("network", n.id);
    (void)co_await leave_kernel(n);
    co_return std::unexpected(made.error());
  }
  events_.publish("network", "create", n.id, {{"name", n.name}, {"type", n.driver}});
  CO_TRYV(co_await db_.synced(announced));
  co_return n.id;
}

Task<Result<>> Networks::remove(const std::string& name) {
  CO_TRY(const Network* found, find(name));
  const Network n = *found;
  if (n.name == "bridge" || n.name == "host" || n.name == "none")
    co_return fail(Code::kForbidden, n.name + " is a pre-defined network and cannot be removed");
  if (auto& m = members_[n.id]; !m.empty())
    co_return fail(Code::kForbidden, "error while removing network: network " + n.name +
                                         " has active endpoints (name:\"" + m.begin()->second.container_name +
                                         "\" id:\"" + m.begin()->second.endpoint_id.substr(0, 12) + "\")");
  if (n.config_only &&
      std::ranges::any_of(networks_, [&](const auto& other) { return other.second.config_from == n.name; }))
    co_return fail(Code::kForbidden, "configuration network \"" + n.name + "\" is in use");
  // The row goes last: a crash leaves a network whose bridge setup() makes again, never a bridge without one.
  networks_.erase(n.id);
  Result<> gone = co_await leave_kernel(n);
  if (gone) gone = db_.erase("network", n.id);
  if (!gone) {
    networks_[n.id] = n;
    (void)co_await ensure_kernel(n);
    co_return gone;
  }
  members_.erase(n.id);
  if (n.bridge == kDocker0) update_docker0_alias();
  events_.publish("network", "destroy", n.id, {{"name", n.name}, {"type", n.driver}});
  co_return Result<>{};
}

}  // namespace panal
