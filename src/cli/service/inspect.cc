// Implements `service inspect`, including the summary that --pretty prints.
#include <cstdio>

#include "cli/format/inspect.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/service/commands.h"
#include "client/networks.h"

namespace panal::cli {

namespace {

class ServiceSummary {
 public:
  explicit ServiceSummary(const Json& service) : service_(service) {}

  std::string render() {
    out_ = "\n";
    add_line("ID:\t\t" + get({"ID"}));
    add_line("Name:\t\t" + get({"Spec", "Name"}));
    add_labels();
    add_mode();
    add_update_status();
    add_placement();
    add_update_config({"Spec", "UpdateConfig"}, "UpdateConfig:", "Update order:      ");
    add_update_config({"Spec", "RollbackConfig"}, "RollbackConfig:", "Rollback order:    ");
    add_container_spec();
    add_resource_limits();
    add_networks();
    add_endpoint();
    return out_ + "\n";
  }

 private:
  std::string get(JsonPath path) const { return string_at(service_, path); }
  void add_line(const std::string& line) { out_ += line + "\n"; }

  void add_labels() {
    const auto& items = object_at(service_, {"Spec", "Labels"});
    if (items.empty()) return;
    add_line("Labels:");
    for (const auto& label : label_entries(items)) add_line(" " + label);
  }

  // The summary has no text for the two job modes, so their line stays empty.
  void add_mode() {
    const Json* replicated = find_at(service_, {"Spec", "Mode", "Replicated"});
    const bool global = find_at(service_, {"Spec", "Mode", "Global"}) != nullptr;
    add_line("Service Mode:" + std::string(global ? "\tGlobal" : replicated ? "\tReplicated" : ""));
    if (replicated) add_line(" Replicas:\t" + string_at(*replicated, {"Replicas"}));
  }

  void add_update_status() {
    if (get({"UpdateStatus", "State"}).empty()) return;
    add_line("UpdateStatus:\n State:\t\t" + get({"UpdateStatus", "State"}));
    if (const std::string time = get({"UpdateStatus", "StartedAt"}); !time.empty())
      add_line(" Started:\t" + lower(format_time_since(time)) + " ago");
    if (const std::string time = get({"UpdateStatus", "CompletedAt"}); !time.empty())
      add_line(" Completed:\t" + lower(format_time_since(time)) + " ago");
    add_line(" Message:\t" + get({"UpdateStatus", "Message"}));
  }

  void add_placement() {
    add_line("Placement:");
    const Json* found = find_at(service_, {"Spec", "TaskTemplate", "Placement"});
    if (!found) return;
    if (const auto& items = strings_at(*found, {"Constraints"}); !items.empty())
      add_line(" Constraints:\t[" + join(items, " ") + "]");
    std::vector<std::string> spreads;
    for (const auto& preference : array_at(*found, {"Preferences"}))
      spreads.push_back("spread=" + string_at(preference, {"Spread", "SpreadDescriptor"}));
    if (!spreads.empty()) add_line(" Preferences:   [" + join(spreads, " ") + "]");
    if (const int64_t max_per_node = int_at(*found, {"MaxReplicas"}))
      add_line(" Max Replicas Per Node:   " + std::to_string(max_per_node));
  }

  // Adds the UpdateConfig or RollbackConfig at `path`. `order` is the label of its last line.
  void add_update_config(JsonPath path, const char* title, const char* order) {
    const Json* config = find_at(service_, path);
    if (!config || !config->is_object()) return;
    add_line(std::string(title) + "\n Parallelism:\t" + std::to_string(int_at(*config, {"Parallelism"})));
    if (const int64_t delay = int_at(*config, {"Delay"}))
      add_line(" Delay:\t\t" + format_go_duration(Duration(delay)));
    add_line(" On failure:\t" + string_at(*config, {"FailureAction"}));
    if (const int64_t monitor = int_at(*config, {"Monitor"}))
      add_line(" Monitoring Period: " + format_go_duration(Duration(monitor)));
    const std::string ratio = string_at(*config, {"MaxFailureRatio"});
    // A missing ratio prints as 0.
    add_line(" Max failure ratio: " + (ratio.empty() || ratio == "0E0" ? "0" : ratio));
    add_line(" " + std::string(order) + string_at(*config, {"Order"}));
  }

  void add_container_spec() {
    const Json* found = find_at(service_, {"Spec", "TaskTemplate", "ContainerSpec"});
    if (!found) return;
    const Json& container_spec = *found;
    add_line("ContainerSpec:\n Image:\t\t" + string_at(container_spec, {"Image"}));
    for (const auto& [key, title] : {std::pair{"Args", " Args:\t\t"}, {"Env", " Env:\t\t"}})
      if (const auto& items = strings_at(container_spec, {key}); !items.empty())
        add_line(title + join(items, " ") + " ");
    if (const std::string dir = string_at(container_spec, {"Dir"}); !dir.empty()) add_line(" Dir:\t\t" + dir);
    const std::string init = string_at(container_spec, {"Init"});
    add_line(" Init:\t\t" + (init.empty() ? "false" : init));
    if (const std::string user = string_at(container_spec, {"User"}); !user.empty())
      add_line(" User: " + user);
    add_capabilities(container_spec);
    if (const auto& items = object_at(container_spec, {"Sysctls"}); !items.empty()) {
      add_line("SysCtls:");
      for (const auto& [key, value] : items) add_line(" " + std::string(key) + ": " + str(value));
    }
    if (const auto& items = array_at(container_spec, {"Ulimits"}); !items.empty()) {
      add_line("Ulimits:");
      for (const auto& limit : items)
        add_line(" " + string_at(limit, {"Name"}) + ": " + string_at(limit, {"Soft"}) + ":" +
                 string_at(limit, {"Hard"}));
    }
    add_mounts_and_files(container_spec);
    add_log_driver();
  }

  void add_capabilities(const Json& container_spec) {
    const auto added = strings_at(container_spec, {"CapabilityAdd"});
    const auto dropped = strings_at(container_spec, {"CapabilityDrop"});
    if (added.empty() && dropped.empty()) return;
    add_line("Capabilities:");
    if (!added.empty()) add_line(" Add: " + join(added, ", "));
    if (!dropped.empty()) add_line(" Drop: " + join(dropped, ", "));
  }

  // Adds the mounts, the configs and the secrets.
  void add_mounts_and_files(const Json& container_spec) {
    if (const auto& mounts = array_at(container_spec, {"Mounts"}); !mounts.empty()) {
      add_line("Mounts:");
      for (const auto& mount : mounts) {
        const std::string read_only = string_at(mount, {"ReadOnly"});
        add_line(" Target:\t" + string_at(mount, {"Target"}) + "\n  Source:\t" +
                 string_at(mount, {"Source"}) + "\n  ReadOnly:\t" +
                 (read_only.empty() ? "false" : read_only) + "\n  Type:\t\t" + string_at(mount, {"Type"}));
      }
    }
    for (const auto& [key, name] : {std::pair{"Configs", "ConfigName"}, {"Secrets", "SecretName"}})
      if (const auto& items = array_at(container_spec, {key}); !items.empty()) {
        add_line(std::string(key) + ":");
        for (const auto& file : items)
          add_line(" Target:\t" + string_at(file, {"File", "Name"}) + "\n  Source:\t" +
                   string_at(file, {name}));
      }
  }

  void add_log_driver() {
    const Json* driver = find_at(service_, {"Spec", "TaskTemplate", "LogDriver"});
    if (!driver || !driver->is_object()) return;
    add_line("Log Driver:\n Name:\t\t" + string_at(*driver, {"Name"}));
    const auto& options = object_at(*driver, {"Options"});
    if (!options.empty()) add_line(" LogOpts:");
    for (const auto& [key, value] : options) add_line("  " + std::string(key) + ":       " + str(value));
    add_line("");
  }

  void add_resource_limits() {
    add_line("Resources:");
    for (const auto& [key, title] : {std::pair{"Reservations", " Reservations:"}, {"Limits", " Limits:"}}) {
      const Json* section = find_at(service_, {"Spec", "TaskTemplate", "Resources", key});
      if (!section || !section->is_object() || section->get_object().empty()) continue;
      add_line(title);
      char cpus[32];
      std::snprintf(cpus, sizeof cpus, "%g", static_cast<double>(int_at(*section, {"NanoCPUs"})) / 1e9);
      if (int_at(*section, {"NanoCPUs"})) add_line("  CPU:\t\t" + std::string(cpus));
      if (const int64_t bytes = int_at(*section, {"MemoryBytes"}))
        add_line("  Memory:\t" + format_binary_size(static_cast<double>(bytes)));
      if (const int64_t pids = int_at(*section, {"Pids"})) add_line("  PIDs:\t\t" + std::to_string(pids));
    }
  }

  void add_networks() {
    const auto& items = array_at(service_, {"Spec", "TaskTemplate", "Networks"});
    if (items.empty()) return;
    out_ += "Networks:";
    for (const auto& network : items) out_ += " " + string_at(network, {"Target"});
    add_line(" ");
  }

  // Adds the endpoint mode and the published ports, followed by the health check.
  void add_endpoint() {
    const std::string mode = get({"Spec", "EndpointSpec", "Mode"});
    add_line("Endpoint Mode:\t" + mode);
    const auto& ports = array_at(service_, {"Endpoint", "Ports"});
    if (!ports.empty()) add_line("Ports:");
    for (const auto& port : ports)
      add_line(" PublishedPort = " + std::to_string(int_at(port, {"PublishedPort"})) + "\n  Protocol = " +
               string_at(port, {"Protocol"}) + "\n  TargetPort = " + string_at(port, {"TargetPort"}) +
               "\n  PublishMode = " + string_at(port, {"PublishMode"}));
    // The Docker CLI ends the last port line with a space.
    if (!ports.empty()) out_.insert(out_.size() - 1, " ");
    add_health_check();
  }

  void add_health_check() {
    const Json* check = find_at(service_, {"Spec", "TaskTemplate", "ContainerSpec", "Healthcheck"});
    if (!check || !check->is_object()) return;
    add_line(" Healthcheck:");
    const auto duration = [&](std::string_view key) {
      return format_go_duration(Duration(int_at(*check, {key})));
    };
    add_line("  Interval = " + duration("Interval"));
    add_line("  Retries = " + std::to_string(int_at(*check, {"Retries"})));
    add_line("  StartPeriod =\t" + duration("StartPeriod"));
    add_line("  Timeout =\t" + duration("Timeout"));
    const auto& test = array_at(*check, {"Test"});
    if (!test.empty()) add_line("  Tests:");
    for (const auto& item : test) add_line("\t Test = " + str(item));
  }

  const Json& service_;
  std::string out_;
};

// Replaces the network IDs in the spec with names.
void resolve_network_names(Session& session, Json& service) {
  if (!service.is_object()) return;
  JsonObject& task = ensure_object(ensure_object(service.get_object(), "Spec"), "TaskTemplate");
  JsonArray networks = array_at(task, {"Networks"});
  for (Json& network : networks) {
    const auto found = session.client.networks().inspect(string_at(network, {"Target"}));
    if (found && network.is_object()) network.get_object()["Target"] = found->name;
  }
  task["Networks"] = std::move(networks);
}

}  // namespace

Result<int> inspect_services(Session& session) {
  const auto lookup = [&](const std::string& name) -> Result<Json> {
    auto service = session.client.services().inspect_raw(name);
    if (!service && service.error().code == Code::kNotFound)
      return fail(Code::kNotFound, "Error: no such service: " + name);
    return service;
  };
  const auto summarize = [&](Json service) {
    resolve_network_names(session, service);
    return ServiceSummary(service).render();
  };
  return run_pretty_inspect(session, lookup, summarize, RawFallback::kNo);
}

}  // namespace panal::cli
