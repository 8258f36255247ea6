#include "api/containers/view.h"

#include <algorithm>

#include "base/text.h"
#include "container/compose_labels.h"
#include "engine/containers/image_use.h"
#include "engine/logs/json_file_writer.h"
#include "model/container_json.h"

namespace panal {

// Returns a text such as "Up 3 minutes (healthy)" or "Exited (0) 2 hours ago".
static std::string status_text(const Container& c, WallTime now) {
  const ContainerState& state = c.state;
  const std::string ago = human_duration(now - state.finished_at) + " ago";
  switch (state.phase) {
    case Phase::kCreated:
      return "Created";
    case Phase::kRemoving:
      return "Removal In Progress";
    case Phase::kDead:
      return "Dead";
    case Phase::kPaused:
      return "Up " + human_duration(now - state.started_at) + " (Paused)";
    case Phase::kRestarting:
      return "Restarting (" + std::to_string(state.exit_code) + ") " + ago;
    case Phase::kExited:
      return "Exited (" + std::to_string(state.exit_code) + ") " + ago;
    case Phase::kRunning: {
      std::string up = "Up " + human_duration(now - state.started_at);
      if (state.health.empty()) return up;
      return up + (state.health == "starting" ? " (health: starting)" : " (" + state.health + ")");
    }
  }
  return "";
}

std::string shown_source(const MountPoint& mount) {
  return mount.type == "bind" && !mount.subpath.empty() ? mount.source + "/" + mount.subpath : mount.source;
}

static Json mount_json(const MountPoint& m) {
  JsonObject out{{"Type", m.type}};
  if (!m.name.empty()) out["Name"] = m.name;
  out["Source"] = shown_source(m);
  out["Destination"] = m.destination;
  if (!m.driver.empty()) out["Driver"] = m.driver;
  out["Mode"] = m.mode;
  out["RW"] = m.rw;
  out["Propagation"] = m.propagation;
  return out;
}

// Returns whether the mount belongs in the Mounts field. One from --tmpfs appears only in HostConfig.Tmpfs.
static bool is_listed_mount(const Container& c, const MountPoint& m) {
  return m.type != "tmpfs" || std::ranges::none_of(c.host.tmpfs, [&](const auto& requested) {
           return requested.first == m.destination || requested.first == m.destination + "/";
         });
}

static JsonArray mounts_json(const Container& c) {
  JsonArray out;
  for (const auto& m : c.mounts)
    if (is_listed_mount(c, m)) out.push_back(mount_json(m));
  return out;
}

// Returns NetworkSettings.Ports. An exposed port that is not published is null. A routed port is reached
// at the container's own address, so its HostPort is empty.
static Json ports_map(const Container& c) {
  JsonObject out;
  if (!is_up(c.state.phase)) return out;
  for (const auto& [port, nothing] : c.config.exposed_ports) out[lower(port)] = nullptr;
  // Scripts read the first binding, so those with a host port come first, as in Docker.
  std::vector<PublishedPort> ports = c.ports;
  std::ranges::stable_partition(ports, [](const PublishedPort& port) { return !port.routed; });
  for (const auto& port : ports) {
    const std::string key = std::to_string(port.port) + "/" + port.protocol;
    if (!out.contains(key) || out[key].is_null()) out[key] = JsonArray{};
    out[key].get_array().push_back(JsonObject{
        {"HostIp", port.host_ip}, {"HostPort", port.routed ? "" : std::to_string(port.host_port)}});
  }
  return out;
}

static Json endpoint_json(const Endpoint& e) {
  Json out = to_json(e);
  auto& o = out.get_object();
  // The stored form of an endpoint also has these private fields.
  for (const char* internal_key :
       {"PanalIndex", "PanalMac", "PanalAttachment", "PanalLastAddress", "PanalLastAddress6"})
    o.erase(internal_key);
  // Docker reports these fields as null if they are empty.
  if (e.links.empty()) o["Links"] = nullptr;
  // The agent's options on the ingress network are private, too.
  if (e.driver_opts.empty() || e.driver_opts.begin()->first.starts_with("panal.mesh."))
    o["DriverOpts"] = nullptr;
  if (o.at("IPAMConfig").get_object().empty()) o["IPAMConfig"] = nullptr;
  if (e.aliases.empty()) o["Aliases"] = nullptr;
  if (!o.contains("DNSNames")) o["DNSNames"] = nullptr;
  return out;
}

static Json networks_json(ApiDeps& deps, const Container& c) {
  JsonObject out;
  if (c.config.network_disabled) return out;
  if (c.host.network_mode == "host" || is_on_none_network(c)) {
    // The engine keeps no endpoint for these two networks, but Docker shows one.
    Endpoint e;
    if (const auto network = deps.networks.find(c.host.network_mode)) e.network_id = (*network)->id;
    if (is_up(c.state.phase)) e.endpoint_id = c.id;
    out[c.host.network_mode] = endpoint_json(e);
  }
  for (const auto& [name, e] : c.networks)
    // Containers on overlay networks are attached to the egress bridge (docker_gwbridge) implicitly. It is
    // shown only if the user chose it as the network mode.
    if (name != kEgressBridge || (!c.managed_by_swarm && c.host.network_mode == name))
      out[name] = endpoint_json(e);
  return out;
}

static Json state_json(const Container& c) {
  const ContainerState& state = c.state;
  const bool running = is_running(state.phase);
  JsonObject out{{"Status", name_of(state.phase)},
                 {"Running", running},
                 {"Paused", state.phase == Phase::kPaused},
                 {"Restarting", state.phase == Phase::kRestarting},
                 {"OOMKilled", state.oom_killed},
                 {"Dead", state.phase == Phase::kDead},
                 {"Pid", state.pid},
                 {"ExitCode", state.exit_code},
                 {"Error", state.error},
                 {"StartedAt", rfc3339(state.started_at)},
                 {"FinishedAt", rfc3339(state.finished_at)}};
  if (!state.health.empty()) {
    JsonArray log;
    for (const auto& r : state.health_log)
      log.push_back(JsonObject{{"Start", rfc3339(r.start)},
                               {"End", rfc3339(r.end)},
                               {"ExitCode", r.exit_code},
                               {"Output", r.output}});
    out["Health"] =
        JsonObject{{"Status", state.health}, {"FailingStreak", state.health_failures}, {"Log", log}};
  }
  return out;
}

// Joins the paths that confine_mounts() has split.
static HostConfig shown_host_config(const Container& c) {
  HostConfig host = c.host;
  for (Mount& mount : host.mounts)
    if (c.managed_by_swarm && mount.type == "bind" && !mount.subpath.empty())
      mount.source += "/" + std::exchange(mount.subpath, "");
  return host;
}

// Adds the fields that clients expect even if they were never set.
static Json host_json(const HostConfig& host, const SystemInfo& facts) {
  Json out = to_json(host);
  JsonObject& o = out.get_object();
  for (const char* key : {"PidsLimit", "MemorySwappiness"}) o.emplace(key, nullptr);
  for (const char* key : {"CpuCount", "CpuPercent", "IOMaximumIOps", "IOMaximumBandwidth"}) o.emplace(key, 0);
  // Only cgroup v1 can disable the OOM killer, so only there is the default shown as false.
  if (!host.oom_kill_disable && !facts.cgroup_v2) o["OomKillDisable"] = false;
  o.emplace("ConsoleSize", JsonArray{0, 0});
  o.emplace("Cgroup", "");
  return out;
}

// The MAC address requested for the main network, which clients before API 1.44 read from Config.
static std::string requested_mac(const Container& c) {
  const auto primary = c.networks.find(c.host.network_mode);
  if (primary == c.networks.end()) return "";
  const Endpoint& e = primary->second;
  // An endpoint that is not connected (index -1) has no generated address, so its address is the requested
  // one.
  return e.requested_mac.empty() && e.index < 0 ? e.mac_address : e.requested_mac;
}

static Json graph_driver_json(ApiDeps& deps, const Container& c) {
  const std::string rootfs = deps.containers.rootfs(c);
  std::vector<std::string> lower;
  for (auto chain = c.layers.rbegin(); chain != c.layers.rend(); ++chain)
    if (const Layer* layer = deps.images.layer(*chain)) lower.push_back(deps.layers.layer_dir(layer->number));
  const JsonObject data{{"ID", c.id},
                        {"LowerDir", join(lower, ":")},
                        {"MergedDir", rootfs + "/merged"},
                        {"UpperDir", rootfs + "/diff"},
                        {"WorkDir", rootfs + "/work"}};
  return JsonObject{{"Name", "overlay2"}, {"Data", data}};
}

Json container_last_run(const Container& c) {
  JsonObject labels;
  for (const auto& [key, value] : c.config.labels)
    if (key.starts_with(kComposeLabelPrefix)) labels[key] = value;
  return JsonObject{{"Created", rfc3339(c.created)},
                    {"Image", shown_image_id(c)},
                    {"Config", JsonObject{{"Image", c.config.image}, {"Labels", std::move(labels)}}},
                    {"HostConfig", JsonObject{{"Mounts", to_json(c.host.mounts)}}},
                    {"Mounts", mounts_json(c)},
                    {"State", JsonObject{{"StartedAt", rfc3339(c.state.started_at)}}}};
}

Json container_inspect(ApiDeps& deps, const LiveContainer& live) {
  const Container& c = live.record;
  const std::string dir = deps.containers.dir(c);
  JsonArray execs;
  for (const auto& [id, exec] : live.execs)
    // ExecIDs omits the execs that have finished.
    if (!exec->exit_code) execs.push_back(Json(id));
  JsonObject out;
  out["Id"] = c.id;
  out["Created"] = rfc3339(c.created);
  out["Path"] = c.path;
  out["Args"] = json_array(c.args);
  out["State"] = state_json(c);
  if (live.memory.hold) out["State"].get_object()["Error"] = live.memory.hold->message;
  out["Image"] = shown_image_id(c);
  for (const auto& [key, file] :
       {std::pair{"ResolvConfPath", "/resolv.conf"}, {"HostnamePath", "/hostname"}, {"HostsPath", "/hosts"}})
    out[key] = c.config.network_disabled
                   ? ""
                   : deps.containers.dir(deps.containers.records().network_owner(c)) + file;
  out["LogPath"] = c.host.log_config.type == "json-file" ? json_log_path(dir, c.id) : "";
  out["Name"] = "/" + c.name;
  out["RestartCount"] = c.restart_count;
  out["Driver"] = "overlay2";
  out["Platform"] = "linux";
  out["MountLabel"] = "";
  out["ProcessLabel"] = "";
  out["AppArmorProfile"] = deps.containers.apparmor_profile_name(c);
  out["ExecIDs"] = null_if_empty(execs);
  out["HostConfig"] = host_json(shown_host_config(c), deps.system_info);
  out["GraphDriver"] = graph_driver_json(deps, c);
  out["Mounts"] = mounts_json(c);
  Json config = to_json(c.config);
  config.get_object()["Hostname"] = c.hostname;
  if (c.config.volumes.empty()) config.get_object()["Volumes"] = nullptr;
  config.get_object()["OnBuild"] = nullptr;
  if (const std::string mac = requested_mac(c); !mac.empty()) config.get_object()["MacAddress"] = mac;
  out["Config"] = config;
  // A sandbox is a network namespace. A container in the network mode "container:NAME" has none of its own.
  const bool has_sandbox = is_up(c.state.phase) && !joins_network(c);
  JsonObject network{{"Bridge", ""},
                     {"SandboxID", has_sandbox ? c.id : ""},
                     {"SandboxKey", has_sandbox ? deps.networks.namespace_path(c.id) : ""},
                     {"Ports", ports_map(c)},
                     {"HairpinMode", false},
                     {"LinkLocalIPv6Address", ""},
                     {"LinkLocalIPv6PrefixLen", 0},
                     {"SecondaryIPAddresses", nullptr},
                     {"SecondaryIPv6Addresses", nullptr}};
  // The deprecated top-level address fields describe the endpoint on the default bridge.
  const auto bridge = c.networks.find("bridge");
  const Endpoint no_endpoint;
  const Endpoint& e = bridge == c.networks.end() ? no_endpoint : bridge->second;
  network["EndpointID"] = e.endpoint_id;
  network["Gateway"] = e.gateway;
  network["GlobalIPv6Address"] = e.ip6_address;
  network["GlobalIPv6PrefixLen"] = e.ip6_prefix_len;
  network["IPAddress"] = e.ip_address;
  network["IPPrefixLen"] = e.ip_prefix_len;
  network["IPv6Gateway"] = e.gateway6;
  network["MacAddress"] = e.mac_address;
  network["Networks"] = networks_json(deps, c);
  out["NetworkSettings"] = network;
  return out;
}

int exposed_port_number(std::string_view key) {
  return static_cast<int>(parse_int(key.substr(0, key.find_first_of("-/"))).value_or(0));
}

Json container_summary(ApiDeps& deps, const Container& c, const LinkNames& links) {
  JsonArray ports;
  const bool up = is_up(c.state.phase);
  std::set<std::string> published;
  for (const auto& port : c.ports) {
    // A routed port is reached at the container's own address and has no host port.
    if (port.routed) continue;
    ports.push_back(JsonObject{{"IP", port.host_ip},
                               {"PrivatePort", port.port},
                               {"PublicPort", port.host_port},
                               {"Type", port.protocol}});
    published.insert(std::to_string(port.port) + "/" + port.protocol);
  }
  // A running container also lists the ports that it exposes without a host port.
  for (const auto& [exposed, nothing] : c.config.exposed_ports) {
    const std::string port = lower(exposed);
    const size_t slash = port.find('/');
    if (up && !published.contains(port))
      ports.push_back(JsonObject{{"PrivatePort", exposed_port_number(port)},
                                 {"Type", slash == std::string::npos ? "tcp" : port.substr(slash + 1)}});
  }
  std::string command = c.path;
  for (const auto& a : c.args) command += a.find(' ') == std::string::npos ? " " + a : " '" + a + "'";
  std::vector<std::string> names = {"/" + c.name};
  for (auto [at, end] = links.equal_range(c.name); at != end; ++at) names.push_back(at->second);
  const auto by_name = deps.images.resolve(c.image_ref);
  // The list shows the image's ID once its name has been removed or has moved to another image.
  const bool name_is_current = by_name && is_created_from(c, *by_name);
  JsonObject host{{"NetworkMode", c.host.network_mode}};
  if (!c.host.annotations.empty()) host["Annotations"] = to_json(c.host.annotations);
  return JsonObject{{"Id", c.id},
                    {"Names", to_json(names)},
                    {"Image", name_is_current ? c.image_ref : shown_image_id(c)},
                    {"ImageID", shown_image_id(c)},
                    {"Command", command},
                    {"Created", c.created.time_since_epoch() / 1s},
                    {"Ports", ports},
                    {"Labels", to_json(c.config.labels)},
                    {"State", name_of(c.state.phase)},
                    {"Status", status_text(c, deps.loop.wall_now())},
                    {"HostConfig", host},
                    {"NetworkSettings", JsonObject{{"Networks", networks_json(deps, c)}}},
                    {"Mounts", mounts_json(c)}};
}

ContainerCounts count_container_states(const Containers& containers) {
  ContainerCounts counts;
  for (const auto& [id, live] : containers.all()) {
    if (live->record.is_system) continue;
    const Phase phase = live->record.state.phase;
    if (phase == Phase::kRunning || phase == Phase::kRestarting)
      ++counts.running;
    else
      ++(phase == Phase::kPaused ? counts.paused : counts.stopped);
  }
  return counts;
}

Task<void> add_sizes(ApiDeps& deps, LivePtr live, Json& view) {
  const int64_t size = co_await deps.layers.disk_usage(deps.containers.rootfs(live->record) + "/diff");
  const auto image = deps.images.all().find(live->record.image_id);
  view.get_object()["SizeRw"] = size;
  view.get_object()["SizeRootFs"] = size + (image == deps.images.all().end() ? 0 : image->second.size_bytes);
}

void adapt_container_summary(const Container& container, int minor, Json& summary) {
  // API 1.46 added Annotations to the list, and API 1.52 added Health.
  if (minor < 46) summary.at("HostConfig").get_object().erase("Annotations");
  if (minor < 52) return;
  const ContainerState& state = container.state;
  summary.get_object()["Health"] = JsonObject{{"Status", state.health.empty() ? "none" : state.health},
                                              {"FailingStreak", state.health_failures}};
}

// Before API 1.45, the aliases on a user-defined network included the short ID and the hostname.
static void add_legacy_aliases(const Container& c, Json& view) {
  for (auto& [network, endpoint] : view.at("NetworkSettings").at("Networks").get_object()) {
    if (network == "bridge" || network == "host" || network == "none") continue;
    Json& aliases = endpoint.at("Aliases");
    if (!aliases.is_array()) aliases = JsonArray();
    for (const std::string& name : {c.id.substr(0, 12), c.hostname})
      if (std::ranges::find(aliases.get_array(), Json(name)) == aliases.get_array().end())
        aliases.get_array().push_back(Json(name));
  }
}

// Removes the fields that API 1.52 dropped from inspect. Addresses then appear only under their network.
static void remove_deprecated_fields(Json& view) {
  Json& settings = view.at("NetworkSettings");
  JsonObject kept;
  for (const char* key : {"SandboxID", "SandboxKey", "Ports", "Networks"})
    kept[key] = std::move(settings.at(key));
  settings = std::move(kept);
  for (const char* key : {"MacAddress", "OnBuild"}) view.at("Config").get_object().stable_erase(key);
}

void adapt_container_inspect(const Container& container, int minor, Json& view) {
  if (minor < 45) add_legacy_aliases(container, view);
  if (minor >= 52) remove_deprecated_fields(view);
}

}  // namespace panal
