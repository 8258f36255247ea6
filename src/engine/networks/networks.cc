#include "engine/networks/networks.h"

#include <algorithm>

#include "base/log.h"
#include "model/network_json.h"
#include "network/pool.h"

namespace panal {

// The kinds of the records in the database.
static constexpr const char* kLocalNetworkKind = "network";
static constexpr const char* kSwarmNetworkKind = "cluster-network";

Networks::Networks(Loop& loop, Entropy& entropy, KernelNetwork& kernel, Database& db, Events& events,
                   NetworksOptions options)
    : loop_(loop),
      entropy_(entropy),
      kernel_(kernel),
      db_(db),
      events_(events),
      options_(std::move(options)),
      paths_{options_.namespaces},
      subnets_(entropy, kernel, registry_, options_.defaults.pools),
      interfaces_(kernel, registry_, options_.defaults),
      default_bridge_(kernel, registry_, subnets_, options_),
      ports_(entropy, kernel, registry_, hooks_),
      resolver_(entropy, kernel, registry_, hooks_, options_),
      endpoints_({entropy, kernel, events, registry_, interfaces_, resolver_, hooks_, paths_}) {}

Result<> Networks::load() {
  // Swarm networks are loaded too, because their containers are adopted before a manager sends the networks
  // again.
  for (const char* kind : {kSwarmNetworkKind, kLocalNetworkKind}) {
    TRY(const auto rows, db_.list(kind));
    for (const auto& [id, json] : rows) {
      auto row = decode_json<Network>(json);
      if (row)
        registry_.put(*row);
      else  // The other networks must still load.
        log::error("ignoring a network whose stored record cannot be read",
                   {{"network", id}, {"error", row.error().message}});
    }
  }
  return {};
}

// Creates the record of the network bridge, host or none if it is missing, and applies the daemon's settings
// to the default bridge.
Task<Result<>> Networks::ensure_predefined(std::string name, std::string driver,
                                           bool has_running_containers) {
  Network network;
  network.id = entropy_.hex_id();
  network.name = name;
  network.driver = driver;
  network.created = loop_.wall_now();
  // A stored network keeps its ID and its settings.
  for (const auto& [id, stored] : all())
    if (stored.name == name) network = stored;

  const std::string before = encode_json(network);
  if (network.driver == "bridge")
    CO_TRYV(co_await default_bridge_.reconcile(network, has_running_containers));
  if (!registry_.find_by_id(network.id) || encode_json(network) != before)
    CO_TRYV(db_.put(kLocalNetworkKind, network.id, encode_json(network)));
  registry_.put(network);
  co_return Result<>{};
}

Task<Result<>> Networks::remove_default_bridge() {
  const auto found = find("bridge");
  if (!found) co_return Result<>{};
  const Network network = **found;
  if (kernel_.interface_exists(network.bridge)) CO_TRYV(co_await kernel_.remove_bridge(network.bridge));
  registry_.erase(network.id);
  co_return db_.erase(kLocalNetworkKind, network.id);
}

Task<Result<>> Networks::setup(bool has_running_containers) {
  CO_TRYV(co_await kernel_.setup());
  // The settings disable the default bridge, but it still exists and running containers may use it.
  const bool keeps_bridge =
      !options_.defaults.bridge && has_running_containers && !registry_.is_disabled("bridge");
  if (keeps_bridge) log::warn("cannot remove the default bridge while containers are running");
  if (options_.defaults.bridge || keeps_bridge) {
    CO_TRYV(co_await ensure_predefined("bridge", "bridge", has_running_containers));
  } else {
    CO_TRYV(co_await remove_default_bridge());
  }
  CO_TRYV(co_await ensure_predefined("host", "host", has_running_containers));
  CO_TRYV(co_await ensure_predefined("none", "null", has_running_containers));

  for (const auto& [id, network] : all()) {
    auto created = co_await interfaces_.ensure(network);
    if (!created && network.name == "bridge") co_return created;
    if (!created)  // For example, IPv6 was disabled. The user can still remove this network.
      log::error("failed to create the network",
                 {{"network", network.name}, {"error", created.error().message}});
  }
  default_bridge_.update_docker0_alias();
  co_return Result<>{};
}

std::vector<std::string> Networks::host_gateways() const {
  std::vector<std::string> out = options_.defaults.host_gateways;
  if (!out.empty()) return out;
  for (const auto& [id, network] : all())
    if (network.name == "bridge")
      for (const auto& pool : network.pools) out.push_back(pool.gateway);
  return out;
}

void Networks::add_default_options(const std::string& driver,
                                   std::map<std::string, std::string>& options) const {
  const auto& defaults = options_.defaults.driver_options;
  const auto found = defaults.find(driver.empty() || driver == "default" ? "bridge" : driver);
  if (found != defaults.end()) options.insert(found->second.begin(), found->second.end());
}

// ---- Local networks

static Result<> validate_name(const NetworkRegistry& registry, const std::string& name) {
  if (name.empty()) return fail(Code::kInvalid, "network name cannot be empty");
  if (name == "default" || name == "container")
    return fail(Code::kForbidden, "network name '" + name + "' is reserved");
  if (is_predefined_name(name))
    return fail(Code::kForbidden, "operation is not permitted on predefined " + name + " network ");
  for (const auto& [id, other] : registry.all())
    if (other.name == name) return fail(Code::kConflict, "network with name " + name + " already exists");
  return {};
}

// Copies the settings of the configuration-only network that --config-from names. The network keeps a copy of
// the configuration, because the configuration network may be recreated later.
static Result<> apply_config_from(const NetworkRegistry& registry, Network& network) {
  for (const auto& [id, other] : registry.all()) {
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

// Checks the driver of a new network, and fills in its interface name and subnets. It creates no interface.
Result<> Networks::allocate_interface_and_subnets(Network& network) {
  if (network.driver == "host" || network.driver == "null")
    return fail(Code::kForbidden, "only one instance of \"" + network.driver + "\" network is allowed");
  if (network.driver != "bridge" && !uses_parent_interface(network.driver))
    return fail(Code::kNotFound,
                "could not find plugin " + network.driver + " in v1 plugin registry: plugin not found");
  if (network.enable_ipv6 && !kernel_.has_ipv6())
    return fail(Code::kInvalid, "IPv6 is not enabled on this host's kernel");

  // The default bridge has the alternative name docker0. If this network requests that name for its own
  // bridge, the alias is removed first, or the network would adopt the default bridge. A failure restores it.
  if (bridge_options_of(network).name == kDocker0Interface) kernel_.alias_as_docker0("");
  auto chosen = interfaces_.choose(network);
  if (chosen) chosen = subnets_.choose_subnets(network);
  if (!chosen) default_bridge_.update_docker0_alias();
  return chosen;
}

Task<Result<std::string>> Networks::create(Network network) {
  CO_TRYV(validate_name(registry_, network.name));
  if (network.driver.empty() || network.driver == "default") network.driver = "bridge";
  if (network.id.empty()) network.id = entropy_.hex_id();
  if (network.created == WallTime{}) network.created = loop_.wall_now();
  if (!network.config_from.empty()) CO_TRYV(apply_config_from(registry_, network));
  // A configuration-only network is a template for others, so it has no interface and allocates no subnet.
  if (network.config_only) {
    network.driver = "null";
    for (const auto& pool : network.pools)
      if (!pool.subnet.empty()) CO_TRYV(validate_pool(pool));
  } else {
    CO_TRYV(allocate_interface_and_subnets(network));
  }

  // Persist the intent first: after a crash, setup() creates the interface.
  CO_TRYV(db_.put(kLocalNetworkKind, network.id, encode_json(network)));
  const Database::WriteSequence write = db_.begin_sync();
  registry_.put(network);
  if (auto created = co_await interfaces_.ensure(network); !created) {
    registry_.erase(network.id);
    // The cause is the error to report. If the record remains, setup() tries to create the network again.
    (void)db_.erase(kLocalNetworkKind, network.id);
    (void)co_await interfaces_.remove(network);
    co_return std::unexpected(created.error());
  }
  events_.publish("network", "create", network.id, {{"name", network.name}, {"type", network.driver}});
  CO_TRYV(co_await db_.wait_synced(write));
  co_return network.id;
}

Task<Result<>> Networks::remove(const std::string& name) {
  CO_TRY(const Network* found, find(name));
  const Network network = *found;
  if (is_predefined_name(network.name))
    co_return fail(Code::kForbidden, network.name + " is a pre-defined network and cannot be removed");
  if (const auto& members = registry_.members(network.id); !members.empty())
    co_return fail(Code::kForbidden, "error while removing network: network " + network.name +
                                         " has active endpoints (name:\"" +
                                         members.begin()->second.container_name + "\" id:\"" +
                                         members.begin()->second.endpoint_id.substr(0, 12) + "\")");
  if (network.config_only &&
      std::ranges::any_of(all(), [&](const auto& other) { return other.second.config_from == network.name; }))
    co_return fail(Code::kForbidden, "configuration network \"" + network.name + "\" is in use");

  // The record is erased last. After a crash, setup() recreates the bridge, and no bridge is left without a
  // record.
  registry_.erase(network.id);
  Result<> removed = co_await interfaces_.remove(network);
  if (removed) removed = db_.erase(kLocalNetworkKind, network.id);
  if (!removed) {
    registry_.put(network);
    (void)co_await interfaces_.ensure(network);  // The first error is the one to report.
    co_return removed;
  }
  registry_.remove_members(network.id);
  if (network.bridge == kDocker0Interface) default_bridge_.update_docker0_alias();
  events_.publish("network", "destroy", network.id, {{"name", network.name}, {"type", network.driver}});
  co_return Result<>{};
}

Task<Result<>> Networks::replace_predefined(Network network) {
  CO_TRY(const Network* found, find(network.name));
  const Network old = *found;
  if (!members(old.id).empty()) co_return fail(Code::kConflict, "network " + old.name + " is in use");
  Network next = old;
  next.id = network.id;
  next.created = network.created;
  registry_.erase(old.id);  // Its subnets must not count as used.
  auto chosen = Result<>{};
  if (!old.pools.empty()) {
    next.pools = std::move(network.pools);
    next.enable_ipv6 = network.enable_ipv6;
    chosen = subnets_.choose_subnets(next);
  }
  registry_.put(chosen ? next : old);
  CO_TRYV(chosen);
  CO_TRYV(db_.erase(kLocalNetworkKind, old.id));
  CO_TRYV(db_.put(kLocalNetworkKind, next.id, encode_json(next)));
  if (to_json(next.pools) == to_json(old.pools)) co_return Result<>{};

  kernel_.alias_as_docker0("");
  CO_TRYV(co_await interfaces_.remove(old));
  CO_TRYV(co_await interfaces_.ensure(next));
  default_bridge_.update_docker0_alias();
  co_return Result<>{};
}

// ---- Swarm networks

Task<Result<>> Networks::ensure_egress_bridge() {
  // A concurrent caller would otherwise find the network before its bridge exists.
  auto lock = co_await egress_mutex_.lock(loop_);
  if (find(kEgressBridge)) co_return Result<>{};
  Network network;
  network.name = kEgressBridge;
  network.options = {{"com.docker.network.bridge.enable_icc", "false"},
                     {"com.docker.network.bridge.enable_ip_masquerade", "true"},
                     {"com.docker.network.bridge.name", kEgressBridge}};
  CO_TRYV(co_await create(network));
  co_return Result<>{};
}

Task<Result<>> Networks::adopt_cluster_network(Network network) {
  const std::string id = network.id;
  for (const auto& [other_id, other] : all())
    // An older overlay network may still have the name. It is renamed to its ID and keeps its containers.
    if (other_id != id && other.driver == "overlay" && other.name == network.name) registry_.retire(other_id);
  const bool known = all().contains(id);
  registry_.put(network);
  // An update of a known network is not stored. After a restart, a manager sends the network again.
  if (known) co_return Result<>{};
  co_return db_.put(kSwarmNetworkKind, id, encode_json(network));
}

Task<void> Networks::forget_cluster_network(std::string id) {
  registry_.erase(id);
  registry_.remove_members(id);
  (void)db_.erase(kSwarmNetworkKind, id);  // A leftover record is forgotten again after a restart.
  co_return;
}

std::set<std::string> managed_bridges(const Networks& networks) {
  std::set<std::string> out;
  for (const auto& [id, network] : networks.all())
    if (network.driver == "bridge" && !network.interface_preexists) out.insert(network.bridge);
  return out;
}

}  // namespace panal
