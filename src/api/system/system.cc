// GET /_ping, GET /version, GET /info, and the web UI's static files.
#include <algorithm>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/containers/view.h"
#include "api/plugins.h"
#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "base/version.h"
#include "engine/containers/host_devices.h"
#include "engine/containers/port_owner.h"
#include "engine/disk/disk_usage.h"
#include "engine/volumes/plugins.h"
#include "io/ui_files.h"
#include "model/task_options_json.h"
#include "monitor/problem_monitor.h"
#include "node/swarm_info.h"
#include "node/swarm_node.h"

namespace panal {

static Task<Result<>> handle_ping(ApiDeps& deps, Call& call) {
  // Every docker command starts with a ping, so a container start or an exec may follow.
  deps.containers.runtime().prepare_for_start();
  // Clients use BuildKit if the daemon reports builder version 2.
  call.http.add_header("Builder-Version", deps.system_info.recommends_buildkit ? "2" : "1");
  call.http.add_header("Cache-Control", "no-cache, no-store, must-revalidate");
  call.http.add_header("Pragma", "no-cache");
  call.http.add_header("Swarm", swarm_state(deps.swarm));
  co_return co_await call.reply(200, "OK", "text/plain; charset=utf-8");
}

static Json component_json(const Component& component) {
  return JsonObject{{"Name", component.name},
                    {"Version", component.version},
                    {"Details", JsonObject{{"GitCommit", component.commit}}}};
}

// The Python SDK, and the tools built on it, adopt whatever version the daemon reports, even one that they do
// not know. They would then miss the fields that API 1.52 removed, so the daemon reports API 1.51
// (kDefaultApiVersion) to them, unless the request already names a version.
static const char* reported_api_version(const HttpRequest& request) {
  constexpr std::string_view kUncappedClients[] = {"docker-sdk-python/", "docker-py/",
                                                   "ansible-community.docker"};
  const std::string agent = request.header("user-agent");
  const bool is_uncapped =
      std::ranges::any_of(kUncappedClients, [&](std::string_view name) { return agent.contains(name); });
  return is_uncapped && request.api_version.empty() ? kDefaultApiVersion : kMaxApiVersion;
}

static Task<Result<>> handle_version(ApiDeps& deps, Call& call) {
  const SystemInfo& system = deps.system_info;
  const auto external = co_await deps.components();
  JsonArray components;
  components.push_back(
      JsonObject{{"Name", "Engine"},
                 {"Version", kDockerRelease},
                 {"Details", JsonObject{{"ApiVersion", kMaxApiVersion},
                                        {"MinAPIVersion", kMinApiVersion},
                                        {"Arch", system.architecture},
                                        {"Os", "linux"},
                                        {"KernelVersion", system.kernel_version},
                                        {"GitCommit", ""},
                                        {"GoVersion", "none"},
                                        {"BuildTime", ""},
                                        {"Experimental", system.experimental ? "true" : "false"}}}});
  components.push_back(component_json({"Panal", kVersion, ""}));
  for (const auto& component : external) components.push_back(component_json(component));
  JsonObject out;
  out["Platform"] = JsonObject{{"Name", "Panal"}};
  out["Components"] = components;
  if (system.experimental) out["Experimental"] = true;
  out["Version"] = kDockerRelease;
  out["ApiVersion"] = reported_api_version(call.request());
  out["MinAPIVersion"] = kMinApiVersion;
  out["Os"] = "linux";
  out["Arch"] = system.architecture;
  out["KernelVersion"] = system.kernel_version;
  out["GitCommit"] = "";
  out["GoVersion"] = "";
  out["BuildTime"] = "";
  co_return co_await call.reply_json(200, out);
}

static Json registry_config(const RegistryOptions& options) {
  JsonArray networks{"::1/128", "127.0.0.0/8"}, mirrors;
  JsonObject indexes;
  for (const auto& entry : options.insecure_registries) {
    // An entry is a subnet in CIDR notation or the name of a registry.
    if (entry.find('/') != std::string::npos)
      networks.push_back(Json(entry));
    else
      indexes[entry] =
          JsonObject{{"Name", entry}, {"Mirrors", JsonArray{}}, {"Secure", false}, {"Official", false}};
  }
  for (const auto& mirror : options.registry_mirrors)
    mirrors.push_back(Json(mirror + (mirror.ends_with('/') ? "" : "/")));
  indexes["docker.io"] =
      JsonObject{{"Name", "docker.io"}, {"Mirrors", mirrors}, {"Secure", true}, {"Official", true}};
  return JsonObject{
      {"InsecureRegistryCIDRs", networks}, {"IndexConfigs", indexes}, {"Mirrors", null_if_empty(mirrors)}};
}

// Returns a proxy variable with its user name and password masked, as Docker does.
static std::string redacted_proxy_variable(const char* name) {
  const char* value = std::getenv(name);
  std::string out = value ? value : "";
  const size_t scheme = out.find("://");
  const size_t begin = scheme == std::string::npos ? 0 : scheme + 3;
  const size_t at = out.substr(0, out.find('/', begin)).rfind('@');
  if (at != std::string::npos && at >= begin) out.replace(begin, at - begin, "xxxxx:xxxxx");
  return out;
}

static void add_proxies(JsonObject& out) {
  out["HttpProxy"] = redacted_proxy_variable("HTTP_PROXY");
  out["HttpsProxy"] = redacted_proxy_variable("HTTPS_PROXY");
  out["NoProxy"] = redacted_proxy_variable("NO_PROXY");
}

// Returns the Warnings field of GET /info: those from the startup, `current`, and one for each missing kernel
// feature. It is null if there are none.
static Json warnings_json(const SystemInfo& system, bool forwarding,
                          const std::vector<std::string>& current) {
  std::vector<std::string> warnings = system.warnings;
  warnings.insert(warnings.end(), current.begin(), current.end());
  const std::pair<bool, const char*> capabilities[] = {{system.memory_limit, "No memory limit support"},
                                                       {system.swap_limit, "No swap limit support"},
                                                       {system.cpu_quota, "No cpu cfs quota support"},
                                                       {system.cpu_shares, "No cpu shares support"},
                                                       {system.cpu_set, "No cpuset support"},
                                                       {system.pids_limit, "No pids limit support"},
                                                       {forwarding, "IPv4 forwarding is disabled"}};
  for (const auto& [is_supported, text] : capabilities)
    if (!is_supported) warnings.push_back(std::string("WARNING: ") + text);
  return null_if_empty(warnings);
}

static void add_swarm_fields(const SwarmNode& swarm, JsonObject& out) {
  out["Swarm"] = swarm_info(swarm);
  // The WireGuard transport is shown in SystemStatus, because Docker's client prints only the fields that it
  // knows, and that one takes free text.
  if (swarm.transport_settings().uses_tunnel())
    out["SystemStatus"] = JsonArray{Json(JsonArray{"Swarm Transport", name_of(TransportKind::kWireGuard)})};
}

// Returns the warnings that can change while the daemon runs.
static Task<std::vector<std::string>> current_warnings(ApiDeps& deps) {
  std::vector<std::string> warnings = deps.networks.kernel().warnings();
  for (const auto& warning :
       deps.networks.mesh_ports().warnings(port_owner_finder(deps.containers.records())))
    warnings.push_back(warning);
  for (const auto& warning : swarm_warnings(deps.swarm)) warnings.push_back(warning);
  const std::vector<std::string> problems = co_await deps.problems->warnings();
  warnings.insert(warnings.end(), problems.begin(), problems.end());
  if (auto warning = co_await deps.disk.warning()) warnings.push_back(std::move(*warning));
  co_return warnings;
}

// Adds the CDI devices, which API 1.50 introduced, and appends a warning for each error in a spec file.
static void add_cdi_devices(const CdiDevices& cdi, int minor, JsonObject& out) {
  JsonArray devices;
  for (const auto& [name, spec] : cdi.by_name())
    devices.push_back(JsonObject{{"Source", "cdi"}, {"ID", name}});
  if (minor >= 50) out["DiscoveredDevices"] = devices;
  for (const auto& [file, problems] : cdi.errors)
    for (const auto& problem : problems) {
      if (out["Warnings"].is_null()) out["Warnings"] = JsonArray();
      out["Warnings"].get_array().push_back(
          Json("CDI: Error associated with spec file " + file + ": " + problem));
    }
}

static void add_container_counts(ApiDeps& deps, JsonObject& out) {
  const auto [running, paused, stopped] = count_container_states(deps.containers);
  out["Containers"] = running + paused + stopped;
  out["ContainersRunning"] = running;
  out["ContainersPaused"] = paused;
  out["ContainersStopped"] = stopped;
}

static void add_supported_limits(const SystemInfo& system, JsonObject& out) {
  out["MemoryLimit"] = system.memory_limit;
  out["SwapLimit"] = system.swap_limit;
  out["CpuCfsPeriod"] = system.cpu_quota;
  out["CpuCfsQuota"] = system.cpu_quota;
  out["CPUShares"] = system.cpu_shares;
  out["CPUSet"] = system.cpu_set;
  out["PidsLimit"] = system.pids_limit;
}

static void add_host_fields(const SystemInfo& system, JsonObject& out) {
  out["KernelVersion"] = system.kernel_version;
  out["OperatingSystem"] = system.operating_system;
  out["OSVersion"] = system.os_version;
  out["OSType"] = "linux";
  out["Architecture"] = uname_architecture(system.architecture);
  out["NCPU"] = system.cpus;
  out["MemTotal"] = system.memory_bytes;
}

static void add_address_pools(const SystemInfo& system, JsonObject& out) {
  if (system.address_pools.empty()) return;
  JsonArray pools;
  for (const auto& [base, size] : system.address_pools)
    pools.push_back(JsonObject{{"Base", base}, {"Size", size}});
  out["DefaultAddressPools"] = pools;
}

static JsonObject runtimes_json(const NamedRuntimes& runtimes) {
  JsonObject out;
  // The built-in runtime also goes by the names of Docker's default runtime.
  for (const char* name : {"crun", "runc", "io.containerd.runc.v2"}) out[name] = JsonObject{{"path", "crun"}};
  for (const auto& [name, program] : runtimes) {
    JsonObject entry{{"path", program.path}};
    if (!program.args.empty()) entry["runtimeArgs"] = to_json(program.args);
    out[name] = entry;
  }
  return out;
}

// Changes the response of GET /info to the form that API version 1.`minor` has.
static void adapt_to_api_version(int minor, JsonObject& info) {
  if (minor < 25)  // Older versions report "name=seccomp,profile=builtin" as "seccomp".
    for (Json& option : info["SecurityOptions"].get_array())
      option = split(str(option).substr(5), ',').front();
  // API 1.49 added FirewallBackend and removed the expected commits.
  if (minor < 49) {
    info.erase("FirewallBackend");
    for (const char* name : {"ContainerdCommit", "RuncCommit", "InitCommit"})
      if (Json* commit = info.if_contains(name))
        commit->get_object().emplace("Expected", Json(commit->at("ID")));
  }
  // API 1.50 removed these two fields.
  if (minor < 50) {
    info["BridgeNfIptables"] = false;
    info["BridgeNfIp6tables"] = false;
  }
}

static Task<Result<>> handle_info(ApiDeps& deps, Call& call) {
  const auto external = co_await deps.components();
  // They may name the services and volumes of any stack.
  std::vector<std::string> warnings;
  if (rights_of(deps, call.user).sees_all_stacks()) warnings = co_await current_warnings(deps);
  const auto volume_plugins = co_await deps.volumes.plugins->refresh();
  const SystemInfo& system = deps.system_info;
  const bool forwarding = trim(read_file("/proc/sys/net/ipv4/ip_forward", 16).value_or("")) == "1";
  JsonObject out;
  out["ID"] = system.id;
  add_container_counts(deps, out);
  out["Images"] = deps.images.catalog().list().size();
  out["Driver"] = "overlay2";
  out["DriverStatus"] =
      JsonArray{JsonArray{"Backing Filesystem", system.file_system}, JsonArray{"Supports d_type", "true"}};
  out["Plugins"] = engine_plugins(volume_plugins);
  add_supported_limits(system, out);
  out["IPv4Forwarding"] = forwarding;
  out["Debug"] = system.debug;
  out["OomKillDisable"] = system.oom_kill_disable;
  out["SystemTime"] = rfc3339(deps.loop.wall_now());
  out["LoggingDriver"] = system.logging_driver;
  out["CgroupDriver"] = "cgroupfs";
  out["CgroupVersion"] = system.cgroup_v2 ? "2" : "1";
  add_host_fields(system, out);
  out["IndexServerAddress"] = "https://index.docker.io/v1/";
  out["DockerRootDir"] = system.data_root;
  out["Name"] = system.node_name;
  out["Labels"] = to_json(system.labels);
  out["ExperimentalBuild"] = system.experimental;
  out["ServerVersion"] = kDockerRelease;
  out["Runtimes"] = runtimes_json(system.runtimes);
  out["DefaultRuntime"] = system.default_runtime;
  out["LiveRestoreEnabled"] = system.live_restore;
  out["InitBinary"] = "tini";
  out["Isolation"] = "";
  out["SecurityOptions"] = to_json(system.security_options);
  out["Warnings"] = warnings_json(system, forwarding, warnings);
  auto read = [&files = deps.containers.host_files(), dirs = system.cdi_spec_dirs] {
    return read_cdi_devices(files, dirs);
  };
  const CdiDevices cdi = co_await blocking(deps.loop, read);
  add_cdi_devices(cdi, api_minor_version(call.request()), out);
  out["NEventsListener"] = deps.events.listeners();
  out["NFd"] = std::ssize(list_dir_or_empty("/proc/self/fd"));
  // The daemon is not a Go program, so this is a placeholder.
  out["NGoroutines"] = 1;
  out["GenericResources"] = null_if_empty(system.generic_resources);
  add_proxies(out);
  out["RegistryConfig"] = registry_config(deps.registry.options());
  out["FirewallBackend"] = JsonObject{{"Driver", "nftables"}};
  out["CDISpecDirs"] = to_json(system.cdi_spec_dirs);
  out["ContainerdCommit"] = JsonObject{{"ID", ""}};
  for (const auto& component : external)
    // The components are crun, conmon and tini. crun takes the place of runc, and Docker has no field for
    // conmon.
    if (component.name != "conmon")
      out[component.name == "tini" ? "InitCommit" : "RuncCommit"] =
          JsonObject{{"ID", component.commit.empty() ? component.version : component.commit}};
  adapt_to_api_version(api_minor_version(call.request()), out);
  add_address_pools(system, out);
  add_swarm_fields(deps.swarm, out);
  co_return co_await call.reply_json(200, out);
}

void add_system_routes(Api& api) {
  api.route("GET", "/_ping", Access::kShared, handle_ping);
  api.route("GET", "/version", Access::kShared, handle_version);
  api.route("GET", "/info", Access::kShared, handle_info);
  // `panal ui` recognizes a Panal daemon by this route.
  api.route("GET", "/panal/page/{*}", Access::kShared,
            [](ApiDeps&, Call& call) { return send_ui_file(call.http, call.arg()); });
}

}  // namespace panal
