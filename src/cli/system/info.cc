// info, in the order and words of Docker's client.
#include <algorithm>
#include <cstdio>

#include "base/version.h"
#include "cli/format/inspect.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/commands.h"

namespace panal::cli {

namespace {

using Path = std::initializer_list<std::string_view>;

void line(const std::string& text) { std::puts(harmless(text).c_str()); }

std::string words(const JsonArray& all, const char* between = " ") {
  std::vector<std::string> out;
  for (const auto& word : all) out.push_back(str(word));
  return join(out, between);
}

void if_there(const Json& info, const std::string& name, Path path) {
  if (const std::string value = text_at(info, path); !value.empty()) line(" " + name + ": " + value);
}

void print_storage(const Json& info) {
  line(" Server Version: " + text_at(info, {"ServerVersion"}));
  line(" Storage Driver: " + text_at(info, {"Driver"}));
  for (const auto& pair : array_at(info, {"DriverStatus"}))
    if (pair.is_array() && pair.get_array().size() == 2)
      line("  " + str(pair.get_array()[0]) + ": " + str(pair.get_array()[1]));
  if_there(info, "Logging Driver", {"LoggingDriver"});
  if_there(info, "Cgroup Driver", {"CgroupDriver"});
  if_there(info, "Cgroup Version", {"CgroupVersion"});
  line(" Plugins:");
  for (const char* kind : {"Volume", "Network", "Authorization", "Log"})
    if (const auto& all = array_at(info, {"Plugins", kind}); !all.empty())
      line("  " + std::string(kind) + ": " + words(all));
  if (const auto& folders = array_at(info, {"CDISpecDirs"}); !folders.empty()) {
    line(" CDI spec directories:");
    for (const auto& folder : folders) line("  " + str(folder));
  }
}

void print_cluster(const Json& swarm) {
  const Json* found = find_at(swarm, {"Cluster"});
  if (!found) return;
  const Json& cluster = *found;
  const auto number = [&](Path path) { return std::to_string(number_at(cluster, path)); };
  line("  ClusterID: " + text_at(cluster, {"ID"}));
  line("  Managers: " + text_at(swarm, {"Managers"}));
  line("  Nodes: " + text_at(swarm, {"Nodes"}));
  if (const auto& pools = array_at(cluster, {"DefaultAddrPool"}); !pools.empty()) {
    line("  Default Address Pool: " + words(pools, "  ") + "  ");
    line("  SubnetSize: " + number({"SubnetSize"}));
  }
  line("  Data Path Port: " + number({"DataPathPort"}));
  line("  Orchestration:\n   Task History Retention Limit: " +
       number({"Spec", "Orchestration", "TaskHistoryRetentionLimit"}));
  line("  Raft:\n   Snapshot Interval: " + number({"Spec", "Raft", "SnapshotInterval"}));
  line("   Number of Old Snapshots to Retain: " + number({"Spec", "Raft", "KeepOldSnapshots"}));
  line("   Heartbeat Tick: " + number({"Spec", "Raft", "HeartbeatTick"}));
  line("   Election Tick: " + number({"Spec", "Raft", "ElectionTick"}));
  const auto lasts = [&](Path path) { return lower(human_duration(Duration(number_at(cluster, path)))); };
  line("  Dispatcher:\n   Heartbeat Period: " + lasts({"Spec", "Dispatcher", "HeartbeatPeriod"}));
  line("  CA Configuration:\n   Expiry Duration: " + lasts({"Spec", "CAConfig", "NodeCertExpiry"}));
  line("   Force Rotate: " + number({"Spec", "CAConfig", "ForceRotate"}));
  line("  Autolock Managers: " + text_at(cluster, {"Spec", "EncryptionConfig", "AutoLockManagers"}));
  line("  Root Rotation In Progress: " + text_at(cluster, {"RootRotationInProgress"}));
}

void print_swarm(const Json& info) {
  const Json* found = find_at(info, {"Swarm"});
  if (!found) return;
  const Json& swarm = *found;
  const std::string state = text_at(swarm, {"LocalNodeState"});
  line(" Swarm: " + state);
  if (state == "inactive" || state == "locked") return;
  line("  NodeID: " + text_at(swarm, {"NodeID"}));
  if (const std::string error = text_at(swarm, {"Error"}); !error.empty()) line("  Error: " + error);
  const bool is_manager = text_at(swarm, {"ControlAvailable"}) == "true";
  line("  Is Manager: " + std::string(is_manager ? "true" : "false"));
  if (is_manager && text_at(swarm, {"Error"}).empty()) print_cluster(swarm);
  line("  Node Address: " + text_at(swarm, {"NodeAddr"}));
  std::vector<std::string> managers;
  for (const auto& manager : array_at(swarm, {"RemoteManagers"}))
    managers.push_back(text_at(manager, {"Addr"}));
  std::ranges::sort(managers);
  if (!managers.empty()) line("  Manager Addresses:");
  for (const auto& manager : managers) line("   " + manager);
}

void print_runtimes(const Json& info) {
  std::vector<std::string> names;
  for (const auto& [name, runtime] : object_at(info, {"Runtimes"})) names.emplace_back(name);
  std::ranges::sort(names);
  line(" Runtimes: " + join(names, " "));
  line(" Default Runtime: " + text_at(info, {"DefaultRuntime"}));
  line(" Init Binary: " + text_at(info, {"InitBinary"}));
  for (const auto& [name, key] :
       {std::pair{"containerd", "ContainerdCommit"}, {"runc", "RuncCommit"}, {"init", "InitCommit"}})
    line(" " + std::string(name) + " version: " + text_at(info, {key, "ID"}));
  const auto& options = array_at(info, {"SecurityOptions"});
  if (!options.empty()) line(" Security Options:");
  for (const auto& option : options) {  // "name=seccomp,profile=builtin"
    for (const auto& field : split(str(option), ',')) {
      const std::string key = field.substr(0, field.find('=')),
                        value = field.contains('=') ? field.substr(field.find('=') + 1) : "";
      line(key == "name" ? "  " + value : "   " + capital(key) + ": " + value);
    }
  }
}

void print_machine(const Json& info) {
  if_there(info, "Kernel Version", {"KernelVersion"});
  if_there(info, "Operating System", {"OperatingSystem"});
  if_there(info, "OSType", {"OSType"});
  if_there(info, "Architecture", {"Architecture"});
  line(" CPUs: " + text_at(info, {"NCPU"}));
  line(" Total Memory: " + memory_text(static_cast<double>(number_at(info, {"MemTotal"}))));
  if_there(info, "Name", {"Name"});
  if_there(info, "ID", {"ID"});
  line(" Docker Root Dir: " + text_at(info, {"DockerRootDir"}));
  line(" Debug Mode: " + text_at(info, {"Debug"}));
  if_there(info, "HTTP Proxy", {"HttpProxy"});
  if_there(info, "HTTPS Proxy", {"HttpsProxy"});
  if_there(info, "No Proxy", {"NoProxy"});
  if (const auto& labels = array_at(info, {"Labels"}); !labels.empty()) {
    line(" Labels:");
    for (const auto& label : labels) line("  " + str(label));
  }
  line(" Experimental: " + text_at(info, {"ExperimentalBuild"}));
  line(" Insecure Registries:");
  for (const auto& [name, index] : object_at(info, {"RegistryConfig", "IndexConfigs"}))
    if (text_at(index, {"Secure"}) == "false") line("  " + std::string(name));
  for (const auto& net : array_at(info, {"RegistryConfig", "InsecureRegistryCIDRs"})) line("  " + str(net));
  if (const auto& mirrors = array_at(info, {"RegistryConfig", "Mirrors"}); !mirrors.empty()) {
    line(" Registry Mirrors:");
    for (const auto& mirror : mirrors) line("  " + str(mirror));
  }
  line(" Live Restore Enabled: " + text_at(info, {"LiveRestoreEnabled"}));
  if_there(info, "Product License", {"ProductLicense"});
  std::puts("");
}

}  // namespace

Result<int> show_info(Session& s) {
  const std::string format = s.args.get("format"), context = current_context(s.config, s.choice);
  const JsonObject client{{"Debug", false},
                          {"Version", kVersion},
                          {"Context", context},
                          {"Plugins", JsonArray{}},
                          {"Warnings", nullptr}};
  const auto info = s.engine.get("/info");
  if (!format.empty()) {
    JsonObject all =
        info ? info->as_object() : JsonObject{{"ServerErrors", JsonArray{Json(info.error().message)}}};
    all["ClientInfo"] = client;
    if (format == "json") {
      std::puts(dump(all).c_str());
      return info ? 0 : 1;
    }
    const auto parsed = Template::parse("", format, value_functions(false));
    if (!parsed) {
      complain("template parsing error: " + parsed.error().message);
      return 64;
    }
    if (!info) return fail(info.error());
    TRY(const std::string text, inspect_text(*parsed, all, SecondTry::kNo));
    std::puts(text.c_str());
    return 0;
  }
  line("Client: Panal\n Version:    " + std::string(kVersion) + "\n Context:    " + context +
       "\n Debug Mode: false\n\nServer:");
  std::fflush(stdout);
  if (!info) {
    complain("ERROR: " + info.error().message + "\nerrors pretty printing info");
    return 1;
  }
  line(" Containers: " + text_at(*info, {"Containers"}));
  for (const auto& [name, key] : {std::pair{"Running", "ContainersRunning"},
                                  {"Paused", "ContainersPaused"},
                                  {"Stopped", "ContainersStopped"}})
    line("  " + std::string(name) + ": " + text_at(*info, {key}));
  line(" Images: " + text_at(*info, {"Images"}));
  print_storage(*info);
  print_swarm(*info);
  print_runtimes(*info);
  print_machine(*info);
  std::fflush(stdout);
  for (const auto& warning : array_at(*info, {"Warnings"})) complain(str(warning));
  return 0;
}

}  // namespace panal::cli
