// /_ping, /version, /info
#include <filesystem>

#include "api/api.h"
#include "api/plugins.h"
#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "base/version.h"
#include "engine/containers/host_devices.h"
#include "engine/disk/disk_usage.h"
#include "model/task_options_json.h"
#include "node/swarm_info.h"

namespace panal {

// The Docker release whose API version is kApiVersion. Tools compare it with their minimum Docker version. It
// has no suffix: cAdvisor rejects a string with two version numbers, and minikube parses each part as a
// number.
static constexpr const char* kDockerRelease = "28.5.2";

static Task<Result<>> ping(Api& api, Call& call) {
  // The first word of each docker command, of run and exec too.
  api.parts().containers.runtime().expect_start();
  call.http.add_header("Builder-Version", "2");
  call.http.add_header("Cache-Control", "no-cache, no-store, must-revalidate");
  call.http.add_header("Pragma", "no-cache");
  call.http.add_header("Swarm", swarm_state(api.parts().swarm));
  co_await call.http.reply(200, "OK", "text/plain; charset=utf-8");
  co_return Result<>{};
}

static Json component_json(const Component& c) {
  return JsonObject{
      {"Name", c.name}, {"Version", c.version}, {"Details", JsonObject{{"GitCommit", c.commit}}}};
}

static Task<Result<>> version(Api& api, Call& call) {
  const SystemFacts& f = api.parts().facts;
  const auto programs = co_await api.parts().components();
  JsonArray components;
  components.push_back(
      JsonObject{{"Name", "Engine"},
                 {"Version", kDockerRelease},
                 {"Details", JsonObject{{"ApiVersion", kApiVersion},
                                        {"MinAPIVersion", kMinApiVersion},
                                        {"Arch", f.architecture},
                                        {"Os", "linux"},
                                        {"KernelVersion", f.kernel_version},
                                        {"GitCommit", ""},
                                        {"GoVersion", "none"},
                                        {"BuildTime", ""},
                                        {"Experimental", f.experimental ? "true" : "false"}}}});
  components.push_back(component_json({"Panal", kVersion, ""}));
  for (const auto& c : programs) components.push_back(component_json(c));
  JsonObject out;
  out["Platform"] = JsonObject{{"Name", "Panal"}};
  out["Components"] = components;
  if (f.experimental) out["Experimental"] = true;
  out["Version"] = kDockerRelease;
  out["ApiVersion"] = kApiVersion, out["MinAPIVersion"] = kMinApiVersion, out["Os"] = "linux";
  out["Arch"] = f.architecture, out["KernelVersion"] = f.kernel_version, out["GitCommit"] = "",
  out["GoVersion"] = "", out["BuildTime"] = "";
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

static Json registry_config(const RegistryOptions& o) {
  JsonArray networks{"::1/128", "127.0.0.0/8"}, mirrors;
  JsonObject indexes;
  for (const auto& entry : o.insecure_registries) {
    if (entry.find('/') != std::string::npos)
      networks.push_back(Json(entry));
    else
      indexes[entry] =
          JsonObject{{"Name", entry}, {"Mirrors", JsonArray{}}, {"Secure", false}, {"Official", false}};
  }
  for (const auto& mirror : o.registry_mirrors)
    mirrors.push_back(Json(mirror + (mirror.ends_with('/') ? "" : "/")));
  indexes["docker.io"] =
      JsonObject{{"Name", "docker.io"}, {"Mirrors", mirrors}, {"Secure", true}, {"Official", true}};
  return JsonObject{{"InsecureRegistryCIDRs", networks},
                    {"IndexConfigs", indexes},
                    {"Mirrors", mirrors.empty() ? Json(nullptr) : Json(mirrors)}};
}

// As Docker shows it: without the name and the password that may stand in the address.
static std::string proxy_variable(const char* name) {
  const char* value = std::getenv(name);
  std::string out = value ? value : "";
  const size_t scheme = out.find("://");
  const size_t begin = scheme == std::string::npos ? 0 : scheme + 3;
  const size_t at = out.substr(0, out.find('/', begin)).rfind('@');
  if (at != std::string::npos && at >= begin) out.replace(begin, at - begin, "xxxxx:xxxxx");
  return out;
}

static void add_proxies(JsonObject& out) {
  out["HttpProxy"] = proxy_variable("HTTP_PROXY");
  out["HttpsProxy"] = proxy_variable("HTTPS_PROXY");
  out["NoProxy"] = proxy_variable("NO_PROXY");
}

static int open_files() {
  std::error_code error;
  int count = 0;
  for (auto it = std::filesystem::directory_iterator("/proc/self/fd", error);
       it != std::filesystem::directory_iterator(); it.increment(error))
    ++count;
  return count;
}

static Json warnings_of(const SystemFacts& f, bool forwarding, const std::vector<std::string>& current) {
  std::vector<std::string> all = f.warnings;
  all.insert(all.end(), current.begin(), current.end());
  const std::pair<bool, const char*> lacks[] = {{f.memory_limit, "No memory limit support"},
                                                {f.swap_limit, "No swap limit support"},
                                                {f.cpu_quota, "No cpu cfs quota support"},
                                                {f.cpu_shares, "No cpu shares support"},
                                                {f.cpu_set, "No cpuset support"},
                                                {f.pids_limit, "No pids limit support"},
                                                {forwarding, "IPv4 forwarding is disabled"}};
  for (const auto& [there, text] : lacks)
    if (!there) all.push_back(std::string("WARNING: ") + text);
  return all.empty() ? Json(nullptr) : to_json(all);
}

// The warnings that come and go while the daemon runs.
static Task<std::vector<std::string>> current_warnings(ApiParts& p) {
  std::vector<std::string> all = p.networks.kernel().warnings();
  for (const auto& warning : p.networks.mesh_ports().warnings()) all.push_back(warning);
  for (const auto& warning : swarm_warnings(p.swarm)) all.push_back(warning);
  if (p.disk)
    if (auto warning = co_await p.disk->warning()) all.push_back(std::move(*warning));
  co_return all;
}

static void add_devices(const CdiDevices& cdi, int minor, JsonObject& out) {
  JsonArray devices;
  for (const auto& [name, spec] : cdi.by_name())
    devices.push_back(JsonObject{{"Source", "cdi"}, {"ID", name}});
  if (minor >= 50) out["DiscoveredDevices"] = devices;
  for (const auto& [file, problems] : cdi.problems)
    for (const auto& problem : problems) {
      if (out["Warnings"].is_null()) out["Warnings"] = JsonArray();
      out["Warnings"].get_array().push_back(
          Json("CDI: Error associated with spec file " + file + ": " + problem));
    }
}

static void add_containers(ApiParts& p, JsonObject& out) {
  int running = 0, paused = 0, stopped = 0;
  for (const auto& [id, live] : p.containers.all()) {
    const Phase phase = live->c.state.phase;
    if (phase == Phase::kRunning || phase == Phase::kRestarting)
      ++running;
    else if (phase == Phase::kPaused)
      ++paused;
    else
      ++stopped;
  }
  out["Containers"] = running + paused + stopped, out["ContainersRunning"] = running,
  out["ContainersPaused"] = paused, out["ContainersStopped"] = stopped;
}

static JsonObject runtimes_json(const RuntimePrograms& named) {
  JsonObject out;
  for (const char* name : {"crun", "runc", "io.containerd.runc.v2"}) out[name] = JsonObject{{"path", "crun"}};
  for (const auto& [name, program] : named) {
    JsonObject one{{"path", program.path}};
    if (!program.args.empty()) one["runtimeArgs"] = to_json(program.args);
    out[name] = one;
  }
  return out;
}

static void adapt_to_api_version(int minor, JsonObject& info) {
  if (minor < 25)  // "name=seccomp,profile=builtin" was "seccomp"
    for (Json& option : info["SecurityOptions"].get_array())
      option = split(str(option).substr(5), ',').front();
  if (minor < 49) {
    info.erase("FirewallBackend");
    for (const char* name : {"ContainerdCommit", "RuncCommit", "InitCommit"})
      if (Json* commit = info.if_contains(name))
        commit->get_object().emplace("Expected", Json(commit->at("ID")));
  }
  if (minor < 50) {
    info["BridgeNfIptables"] = false;
    info["BridgeNfIp6tables"] = false;
  }
}

static Task<Result<>> info(Api& api, Call& call) {
  ApiParts& p = api.parts();
  const auto programs = co_await p.components();
  const auto warnings = co_await current_warnings(p);
  const SystemFacts& f = p.facts;
  const bool forwarding = trim(read_file("/proc/sys/net/ipv4/ip_forward", 16).value_or("")) == "1";
  JsonObject out;
  out["ID"] = f.id;
  add_containers(p, out);
  out["Images"] = p.images.all().size(), out["Driver"] = "overlay2";
  out["DriverStatus"] =
      JsonArray{JsonArray{"Backing Filesystem", f.file_system}, JsonArray{"Supports d_type", "true"}};
  out["Plugins"] = engine_plugins();
  out["MemoryLimit"] = f.memory_limit, out["SwapLimit"] = f.swap_limit, out["CpuCfsPeriod"] = f.cpu_quota,
  out["CpuCfsQuota"] = f.cpu_quota, out["CPUShares"] = f.cpu_shares, out["CPUSet"] = f.cpu_set;
  out["PidsLimit"] = f.pids_limit, out["IPv4Forwarding"] = forwarding, out["Debug"] = f.debug,
  out["OomKillDisable"] = f.oom_kill_disable;
  out["SystemTime"] = rfc3339(p.loop.wall_now()), out["LoggingDriver"] = f.logging_driver,
  out["CgroupDriver"] = "cgroupfs", out["CgroupVersion"] = f.cgroup_v2 ? "2" : "1";
  out["KernelVersion"] = f.kernel_version, out["OperatingSystem"] = f.operating_system,
  out["OSVersion"] = f.os_version, out["OSType"] = "linux";
  out["Architecture"] = f.architecture == "amd64"   ? "x86_64"
                        : f.architecture == "arm64" ? "aarch64"
                                                    : f.architecture;
  out["NCPU"] = f.cpus, out["MemTotal"] = f.memory_bytes,
  out["IndexServerAddress"] = "https://index.docker.io/v1/", out["DockerRootDir"] = f.data_root;
  out["Name"] = f.node_name, out["Labels"] = to_json(f.labels), out["ExperimentalBuild"] = f.experimental;
  out["ServerVersion"] = kDockerRelease;
  out["Runtimes"] = runtimes_json(f.runtimes);
  out["DefaultRuntime"] = f.default_runtime, out["LiveRestoreEnabled"] = f.live_restore,
  out["InitBinary"] = "tini";
  out["Isolation"] = "", out["SecurityOptions"] = to_json(f.security_options),
  out["Warnings"] = warnings_of(f, forwarding, warnings);
  auto read = [dirs = f.cdi_spec_dirs] { return read_cdi_devices(dirs); };
  const CdiDevices cdi = co_await blocking(p.loop, read);
  add_devices(cdi, api_minor(call.request()), out);
  out["NEventsListener"] = p.events.listeners(), out["NFd"] = open_files(), out["NGoroutines"] = 1,
  out["GenericResources"] = f.generic_resources.empty() ? Json(nullptr) : to_json(f.generic_resources);
  add_proxies(out);
  out["RegistryConfig"] = registry_config(p.registry.options());
  out["FirewallBackend"] = JsonObject{{"Driver", "nftables"}}, out["CDISpecDirs"] = to_json(f.cdi_spec_dirs),
  out["ContainerdCommit"] = JsonObject{{"ID", ""}};
  for (const auto& c : programs)
    if (c.name != "conmon")
      out[c.name == "tini" ? "InitCommit" : "RuncCommit"] =
          JsonObject{{"ID", c.commit.empty() ? c.version : c.commit}};
  adapt_to_api_version(api_minor(call.request()), out);
  if (!f.address_pools.empty()) {
    JsonArray pools;
    for (const auto& [base, size] : f.address_pools)
      pools.push_back(JsonObject{{"Base", base}, {"Size", size}});
    out["DefaultAddressPools"] = pools;
  }
  out["Swarm"] = swarm_info(p.swarm);
  co_await call.http.reply(200, dump(out));
  co_return Result<>{};
}

void add_system_routes(Api& api) {
  api.route("GET", "/_ping", [&api](Call& c) { return ping(api, c); });
  api.route("GET", "/version", [&api](Call& c) { return version(api, c); });
  api.route("GET", "/info", [&api](Call& c) { return info(api, c); });
}

}  // namespace panal
