// Implements `system info`, with the order and wording of the Docker CLI.
#include <algorithm>
#include <cstdio>

#include "base/version.h"
#include "cli/format/inspect.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/commands.h"
#include "client/system.h"

namespace panal::cli {

namespace {

void print_if_set(const Json& info, const std::string& name, JsonPath path) {
  if (const std::string value = string_at(info, path); !value.empty())
    print_escaped_line(" " + name + ": " + value);
}

void print_list_if_set(const Json& info, const std::string& name, JsonPath path) {
  const std::vector<std::string> items = strings_at(info, path);
  if (!items.empty()) print_escaped_line(" " + name + ":\n  " + join(items, "\n  "));
}

// Prints the server version, the storage, logging and cgroup drivers, the plugins and the CDI directories.
void print_version_drivers_and_plugins(const Json& info) {
  print_escaped_line(" Server Version: " + string_at(info, {"ServerVersion"}));
  print_escaped_line(" Storage Driver: " + string_at(info, {"Driver"}));
  for (const auto& pair : array_at(info, {"DriverStatus"}))
    if (pair.is_array() && pair.get_array().size() == 2)
      print_escaped_line("  " + str(pair.get_array()[0]) + ": " + str(pair.get_array()[1]));
  print_if_set(info, "Logging Driver", {"LoggingDriver"});
  print_if_set(info, "Cgroup Driver", {"CgroupDriver"});
  print_if_set(info, "Cgroup Version", {"CgroupVersion"});
  print_escaped_line(" Plugins:");
  for (const char* kind : {"Volume", "Network", "Authorization", "Log"})
    if (const auto& items = strings_at(info, {"Plugins", kind}); !items.empty())
      print_escaped_line("  " + std::string(kind) + ": " + join(items, " "));
  print_list_if_set(info, "CDI spec directories", {"CDISpecDirs"});
}

void print_cluster(const Json& swarm) {
  const Json* found = find_at(swarm, {"Cluster"});
  if (!found) return;
  const Json& cluster = *found;
  const auto number = [&](JsonPath path) { return std::to_string(int_at(cluster, path)); };
  print_escaped_line("  ClusterID: " + string_at(cluster, {"ID"}));
  print_escaped_line("  Managers: " + string_at(swarm, {"Managers"}));
  print_escaped_line("  Nodes: " + string_at(swarm, {"Nodes"}));
  if (const auto& pools = strings_at(cluster, {"DefaultAddrPool"}); !pools.empty()) {
    print_escaped_line("  Default Address Pool: " + join(pools, "  ") + "  ");
    print_escaped_line("  SubnetSize: " + number({"SubnetSize"}));
  }
  print_escaped_line("  Data Path Port: " + number({"DataPathPort"}));
  print_escaped_line("  Orchestration:\n   Task History Retention Limit: " +
                     number({"Spec", "Orchestration", "TaskHistoryRetentionLimit"}));
  print_escaped_line("  Raft:\n   Snapshot Interval: " + number({"Spec", "Raft", "SnapshotInterval"}));
  print_escaped_line("   Number of Old Snapshots to Retain: " + number({"Spec", "Raft", "KeepOldSnapshots"}));
  print_escaped_line("   Heartbeat Tick: " + number({"Spec", "Raft", "HeartbeatTick"}));
  print_escaped_line("   Election Tick: " + number({"Spec", "Raft", "ElectionTick"}));
  const auto duration_at = [&](JsonPath path) {
    return lower(human_duration(Duration(int_at(cluster, path))));
  };
  print_escaped_line("  Dispatcher:\n   Heartbeat Period: " +
                     duration_at({"Spec", "Dispatcher", "HeartbeatPeriod"}));
  print_escaped_line("  CA Configuration:\n   Expiry Duration: " +
                     duration_at({"Spec", "CAConfig", "NodeCertExpiry"}));
  print_escaped_line("   Force Rotate: " + number({"Spec", "CAConfig", "ForceRotate"}));
  print_escaped_line("  Autolock Managers: " +
                     string_at(cluster, {"Spec", "EncryptionConfig", "AutoLockManagers"}));
  print_escaped_line("  Root Rotation In Progress: " + string_at(cluster, {"RootRotationInProgress"}));
}

void print_swarm(const Json& info) {
  const Json* found = find_at(info, {"Swarm"});
  if (!found) return;
  const Json& swarm = *found;
  const std::string state = string_at(swarm, {"LocalNodeState"});
  print_escaped_line(" Swarm: " + state);
  if (state == "inactive" || state == "locked") return;
  print_escaped_line("  NodeID: " + string_at(swarm, {"NodeID"}));
  if (const std::string error = string_at(swarm, {"Error"}); !error.empty())
    print_escaped_line("  Error: " + error);
  const bool is_manager = string_at(swarm, {"ControlAvailable"}) == "true";
  print_escaped_line("  Is Manager: " + std::string(is_manager ? "true" : "false"));
  if (is_manager && string_at(swarm, {"Error"}).empty()) print_cluster(swarm);
  if (const std::string transport = string_at(swarm, {"Transport"}); !transport.empty())
    print_escaped_line("  Transport: " + transport);
  print_escaped_line("  Node Address: " + string_at(swarm, {"NodeAddr"}));
  std::vector<std::string> managers;
  for (const auto& manager : array_at(swarm, {"RemoteManagers"}))
    managers.push_back(string_at(manager, {"Addr"}));
  std::ranges::sort(managers);
  if (!managers.empty()) print_escaped_line("  Manager Addresses:");
  for (const auto& manager : managers) print_escaped_line("   " + manager);
}

// Prints the OCI runtimes, the init binary, the component versions and the security options.
void print_runtimes(const Json& info) {
  std::vector<std::string> names;
  for (const auto& [name, runtime] : object_at(info, {"Runtimes"})) names.emplace_back(name);
  std::ranges::sort(names);
  print_escaped_line(" Runtimes: " + join(names, " "));
  print_escaped_line(" Default Runtime: " + string_at(info, {"DefaultRuntime"}));
  print_escaped_line(" Init Binary: " + string_at(info, {"InitBinary"}));
  for (const auto& [name, key] :
       {std::pair{"containerd", "ContainerdCommit"}, {"runc", "RuncCommit"}, {"init", "InitCommit"}})
    print_escaped_line(" " + std::string(name) + " version: " + string_at(info, {key, "ID"}));
  const auto& options = array_at(info, {"SecurityOptions"});
  if (!options.empty()) print_escaped_line(" Security Options:");
  for (const auto& option : options) {  // such as "name=seccomp,profile=builtin"
    for (const auto& field : split(str(option), ',')) {
      const std::string key = field.substr(0, field.find('=')),
                        value = field.contains('=') ? field.substr(field.find('=') + 1) : "";
      print_escaped_line(key == "name" ? "  " + value : "   " + capitalize(key) + ": " + value);
    }
  }
}

// Prints the last part of the output: the host's system and resources, and the daemon's settings, such as its
// proxies, labels and registries.
void print_host(const Json& info) {
  print_if_set(info, "Kernel Version", {"KernelVersion"});
  print_if_set(info, "Operating System", {"OperatingSystem"});
  print_if_set(info, "OSType", {"OSType"});
  print_if_set(info, "Architecture", {"Architecture"});
  print_escaped_line(" CPUs: " + string_at(info, {"NCPU"}));
  print_escaped_line(" Total Memory: " + format_binary_size(static_cast<double>(int_at(info, {"MemTotal"}))));
  print_if_set(info, "Name", {"Name"});
  print_if_set(info, "ID", {"ID"});
  print_escaped_line(" Docker Root Dir: " + string_at(info, {"DockerRootDir"}));
  print_escaped_line(" Debug Mode: " + string_at(info, {"Debug"}));
  print_if_set(info, "HTTP Proxy", {"HttpProxy"});
  print_if_set(info, "HTTPS Proxy", {"HttpsProxy"});
  print_if_set(info, "No Proxy", {"NoProxy"});
  print_list_if_set(info, "Labels", {"Labels"});
  print_escaped_line(" Experimental: " + string_at(info, {"ExperimentalBuild"}));
  print_escaped_line(" Insecure Registries:");
  for (const auto& [name, index] : object_at(info, {"RegistryConfig", "IndexConfigs"}))
    if (string_at(index, {"Secure"}) == "false") print_escaped_line("  " + std::string(name));
  for (const auto& subnet : array_at(info, {"RegistryConfig", "InsecureRegistryCIDRs"}))
    print_escaped_line("  " + str(subnet));
  print_list_if_set(info, "Registry Mirrors", {"RegistryConfig", "Mirrors"});
  print_escaped_line(" Live Restore Enabled: " + string_at(info, {"LiveRestoreEnabled"}));
  print_if_set(info, "Product License", {"ProductLicense"});
  std::puts("");
}

}  // namespace

Result<int> show_info(Session& session) {
  const std::string format = session.args.get("format"),
                    context = client::current_context(session.config, session.connection);
  const JsonObject client{{"Debug", false},
                          {"Version", kVersion},
                          {"Context", context},
                          {"Plugins", JsonArray{}},
                          {"Warnings", nullptr}};
  const auto info = session.client.system().info();
  if (!format.empty()) {
    // If the daemon is unreachable, the JSON format still prints the client's part, together with the error.
    JsonObject document =
        info ? object_at(*info, {}) : JsonObject{{"ServerErrors", JsonArray{Json(info.error().message)}}};
    document["ClientInfo"] = client;
    if (format == "json") {
      std::puts(dump(document).c_str());
      return info ? 0 : 1;
    }
    const auto parsed = Template::parse("", format, value_functions(/*escape_html=*/false));
    if (!parsed) {
      print_error("template parsing error: " + parsed.error().message);
      // The Docker CLI exits with 64 (EX_USAGE) for an invalid template.
      return 64;
    }
    if (!info) return fail(info.error());
    TRY(const std::string text, render_inspect_template(*parsed, document, RawFallback::kNo));
    std::puts(text.c_str());
    return 0;
  }
  print_escaped_line("Client: Panal\n Version:    " + std::string(kVersion) + "\n Context:    " + context +
                     "\n Debug Mode: false\n\nServer:");
  std::fflush(stdout);
  if (!info) {
    print_error("ERROR: " + info.error().message + "\nerrors pretty printing info");
    return 1;
  }
  print_escaped_line(" Containers: " + string_at(*info, {"Containers"}));
  for (const auto& [name, key] : {std::pair{"Running", "ContainersRunning"},
                                  {"Paused", "ContainersPaused"},
                                  {"Stopped", "ContainersStopped"}})
    print_escaped_line("  " + std::string(name) + ": " + string_at(*info, {key}));
  print_escaped_line(" Images: " + string_at(*info, {"Images"}));
  print_version_drivers_and_plugins(*info);
  print_swarm(*info);
  print_runtimes(*info);
  print_host(*info);
  std::fflush(stdout);
  for (const auto& warning : array_at(*info, {"Warnings"})) print_error(str(warning));
  return 0;
}

}  // namespace panal::cli
