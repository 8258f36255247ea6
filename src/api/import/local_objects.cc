#include "api/import/local_objects.h"

#include "base/json_path.h"
#include "engine/networks/properties.h"
#include "model/network_json.h"
#include "network/bridge_options.h"
#include "network/ignored_options.h"
#include "network/parent_options.h"
#include "network/pool.h"

namespace panal {

WallTime decode_inspected_time(const Json& json, std::string_view key) {
  return parse_rfc3339(string_at(json, {key})).value_or(WallTime{});
}

static ContainerState decode_stopped_state(const Json& json) {
  ContainerState state;
  state.started_at = decode_inspected_time(json, "StartedAt");
  state.finished_at = decode_inspected_time(json, "FinishedAt");
  state.phase = string_at(json, {"Status"}) == "created" ? Phase::kCreated : Phase::kExited;
  state.exit_code = static_cast<int>(int_at(json, {"ExitCode"}));
  state.oom_killed = bool_at(json, {"OOMKilled"});
  state.error = string_at(json, {"Error"});
  state.health = string_at(json, {"Health", "Status"});
  return state;
}

static Result<Endpoint> decode_stopped_endpoint(const Json& json) {
  TRY(const Endpoint inspected, from_json<Endpoint>(json));
  Endpoint endpoint;
  endpoint.ipam = inspected.ipam;
  endpoint.aliases = inspected.aliases;
  endpoint.dns_names = inspected.dns_names;
  endpoint.links = inspected.links;
  endpoint.driver_opts = inspected.driver_opts;
  endpoint.gateway_priority = inspected.gateway_priority;
  endpoint.network_id = inspected.network_id;
  endpoint.mac_address = inspected.mac_address;
  endpoint.previous_address = inspected.ip_address;
  endpoint.previous_address6 = inspected.ip6_address;
  return endpoint;
}

static MountPoint decode_mount_point(const Json& json) {
  return {.type = string_at(json, {"Type"}),
          .name = string_at(json, {"Name"}),
          .source = string_at(json, {"Source"}),
          .destination = string_at(json, {"Destination"}),
          .driver = string_at(json, {"Driver"}),
          .mode = string_at(json, {"Mode"}),
          .propagation = string_at(json, {"Propagation"}),
          .rw = bool_at(json, {"RW"})};
}

Result<Container> decode_inspected_container(const Json& json) {
  Container c;
  c.id = string_at(json, {"Id"});
  c.name = string_at(json, {"Name"});
  if (c.name.starts_with('/')) c.name.erase(0, 1);
  c.image_id = string_at(json, {"Image"});
  c.path = string_at(json, {"Path"});
  c.args = strings_at(json, {"Args"});
  c.created = decode_inspected_time(json, "Created");
  c.restart_count = static_cast<int>(int_at(json, {"RestartCount"}));
  c.state = decode_stopped_state(object_at(json, {"State"}));
  if (c.state.phase == Phase::kExited) c.desired_state = DesiredState::kStopped;
  TRY(c.config, from_json<ContainerConfig>(object_at(json, {"Config"})));

  JsonObject host = object_at(json, {"HostConfig"});
  // A create request discards these limits, too.
  for (const char* key : {"CpuCount", "CpuPercent", "KernelMemoryTCP", "Cgroup"}) host.erase(key);
  TRY(c.host, from_json<HostConfig>(host));
  for (const Json& mount : array_at(json, {"Mounts"})) c.mounts.push_back(decode_mount_point(mount));
  for (const auto& [name, endpoint] : object_at(json, {"NetworkSettings", "Networks"})) {
    TRY(c.networks[name], decode_stopped_endpoint(endpoint));
  }
  return c;
}

static Result<> check_driver(const Network& network) {
  if (network.config_only || is_predefined_name(network.name) || network.driver == "overlay") return {};
  if (network.driver == "bridge") {
    TRYV(parse_bridge_options(effective_network_options(network.driver, network.options)));
  } else if (uses_parent_interface(network.driver)) {
    TRYV(parse_parent_options(network.driver, effective_network_options(network.driver, network.options)));
  } else {
    return fail(Code::kUnsupported, "the network driver " + network.driver + " is not supported");
  }
  return {};
}

Result<Network> decode_inspected_network(const Json& json) {
  Network network;
  network.id = string_at(json, {"Id"});
  network.name = string_at(json, {"Name"});
  network.driver = string_at(json, {"Driver"});
  network.created = decode_inspected_time(json, "Created");
  network.internal = bool_at(json, {"Internal"});
  network.attachable = bool_at(json, {"Attachable"});
  network.ingress = bool_at(json, {"Ingress"});
  network.enable_ipv4 = !find_at(json, {"EnableIPv4"}) || bool_at(json, {"EnableIPv4"});
  network.enable_ipv6 = bool_at(json, {"EnableIPv6"});
  network.config_only = bool_at(json, {"ConfigOnly"});
  network.config_from = string_at(json, {"ConfigFrom", "Network"});
  network.labels = string_map_at(json, {"Labels"});
  network.options = string_map_at(json, {"Options"});
  network.options.erase("com.docker.network.driver.overlay.vxlanid_list");  // The managers choose a new one.
  if (string_at(json, {"Scope"}) == "swarm")
    network.options = effective_network_options(network.driver, network.options);
  network.ipam_options = string_map_at(json, {"IPAM", "Options"});
  if (const std::string ipam = string_at(json, {"IPAM", "Driver"}); !ipam.empty() && ipam != "default")
    return fail(Code::kUnsupported, "the IPAM driver " + ipam + " is not supported");

  for (const Json& entry : array_at(json, {"IPAM", "Config"})) {
    TRY(IpamPool pool, from_json<IpamPool>(entry));
    // Older releases of Docker append the prefix length.
    pool.gateway = pool.gateway.substr(0, pool.gateway.find('/'));
    (network.enable_ipv6 || !is_ipv6(pool) ? network.pools : network.unused_pools).push_back(std::move(pool));
  }
  TRYV(check_driver(network));
  return network;
}

Volume decode_inspected_volume(const Json& json) {
  Volume volume{.name = string_at(json, {"Name"}),
                .driver = string_at(json, {"Driver"}),
                .created = decode_inspected_time(json, "CreatedAt"),
                .labels = string_map_at(json, {"Labels"}),
                .options = string_map_at(json, {"Options"})};
  volume.anonymous = volume.labels.contains("com.docker.volume.anonymous");
  return volume;
}

}  // namespace panal
