// Converts a Compose service to the spec of a swarm service.
#include <algorithm>
#include <cmath>

#include "base/go_number.h"
#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/mounts.h"
#include "compose/stack/privileges.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

constexpr int64_t kPortLimit = 65536;  // bounds a range; the daemon rejects this port

// The order of a list is part of the spec, and the swarm replaces the tasks when it changes. Lists are
// therefore ordered as Docker's client orders them.
template <class Key>
JsonArray sorted(JsonArray list, const Key& key) {
  std::ranges::stable_sort(list, {}, key);
  return list;
}

JsonArray sorted_by(JsonArray list, std::string_view member) {
  return sorted(std::move(list), [&](const Json& item) { return sv(item.at(member).get_string()); });
}

class ServiceSpecBuilder {
 public:
  ServiceSpecBuilder(const Project& project, const std::string& stack, const std::string& name,
                     const StackIds& ids)
      : project_(project), stack_(stack), name_(name), service_(*project.find_service(name)), ids_(ids) {}

  Result<JsonObject> build(const std::string& image) {
    TRY(JsonObject container, this->container_spec(image));
    JsonObject task{{"ContainerSpec", std::move(container)},
                    {"Resources", resources()},
                    {"Placement", placement()},
                    {"Networks", network_attachments()}};
    if (JsonObject policy = restart_policy(); !policy.empty()) task["RestartPolicy"] = std::move(policy);
    if (const YamlNode* logging = service_.find("logging"))
      task["LogDriver"] = JsonObject{{"Name", logging->text_of("driver")},
                                     {"Options", to_string_map(logging->find("options"))}};
    JsonObject labels = to_string_map(find_path(service_, {"deploy", "labels"}));
    labels[kStackLabel] = stack_;
    labels[kStackImageLabel] = image;
    JsonObject out{{"Name", scoped_name(stack_, name_)},
                   {"Labels", std::move(labels)},
                   {"TaskTemplate", std::move(task)}};
    TRY(out["Mode"], service_mode());
    for (const auto& [field, name] :
         {std::pair("update_config", "UpdateConfig"), std::pair("rollback_config", "RollbackConfig")}) {
      if (const YamlNode* config = find_path(service_, {"deploy", field})) out[name] = update_config(*config);
    }
    out["EndpointSpec"] = endpoint_spec();
    return out;
  }

 private:
  bool is_stack() const { return project_.dialect == Dialect::kStack; }

  // Builds the ContainerSpec of the task template. `docker stack deploy` ignores `oom_score_adj` and
  // `security_opt`, so the stack dialect omits them.
  Result<JsonObject> container_spec(const std::string& image) {
    JsonObject labels = to_string_map(service_.find("labels"));
    labels[kStackLabel] = stack_;
    Capabilities capabilities = normalized_capabilities(to_string_array(service_.find("cap_add")),
                                                        to_string_array(service_.find("cap_drop")));
    JsonObject out{{"Image", image},
                   {"Labels", std::move(labels)},
                   {"Env", sorted(to_env_list(service_.find("environment")), str)},
                   {"Hostname", service_.text_of("hostname")},
                   {"User", service_.text_of("user")},
                   {"Dir", service_.text_of("working_dir")},
                   {"TTY", is_enabled(service_, "tty")},
                   {"OpenStdin", is_enabled(service_, "stdin_open")},
                   {"ReadOnly", is_enabled(service_, "read_only")},
                   {"StopSignal", service_.text_of("stop_signal")},
                   {"Groups", to_string_array(service_.find("group_add"))},
                   {"CapabilityAdd", std::move(capabilities.added)},
                   {"CapabilityDrop", std::move(capabilities.dropped)},
                   {"Sysctls", to_string_map(service_.find("sysctls"))},
                   {"OomScoreAdj", is_stack() ? 0 : integer_field(service_, "oom_score_adj")},
                   {"Hosts", extra_hosts()}};
    if (service_.find("dns") || service_.find("dns_search") || service_.find("dns_opt"))
      out["DNSConfig"] = JsonObject{{"Nameservers", to_string_array(service_.find("dns"))},
                                    {"Search", to_string_array(service_.find("dns_search"))},
                                    {"Options", to_string_array(service_.find("dns_opt"))}};
    if (service_.text_of("isolation") == "default") out["Isolation"] = "default";
    TRY(out["Privileges"], is_stack() ? Result<JsonObject>() : stack_privileges(project_, service_));
    // In a service spec, Command is the entrypoint and Args is the command.
    if (service_.find("entrypoint")) out["Command"] = to_string_array(service_.find("entrypoint"));
    if (service_.find("command")) out["Args"] = to_string_array(service_.find("command"));
    if (service_.find("init")) out["Init"] = is_enabled(service_, "init");
    if (service_.find("stop_grace_period"))
      out["StopGracePeriod"] = nanoseconds_field(service_, "stop_grace_period");
    if (const YamlNode* check = service_.find("healthcheck")) out["Healthcheck"] = to_healthcheck(*check);
    if (const YamlNode* limits = service_.find("ulimits")) out["Ulimits"] = to_ulimits(*limits);
    auto mounts = stack_mounts(project_, stack_, service_);
    if (!mounts) return fail(wrap("services." + name_ + ".volumes", mounts.error()));
    out["Mounts"] = std::move(*mounts);
    TRY(out["Secrets"], file_references("secrets", ids_.secrets));
    TRY(out["Configs"], file_references("configs", ids_.configs));
    return out;
  }

  // Returns entries in the format of /etc/hosts, such as "1.2.3.4 name".
  JsonArray extra_hosts() const {
    JsonArray out;
    const YamlNode* entries = service_.find("extra_hosts");
    if (!entries) return out;
    for (const YamlNode& host : entries->items) {
      const size_t equals = host.text.find('=');
      out.emplace_back(host.text.substr(equals + 1) + " " + host.text.substr(0, equals));
    }
    return out;
  }

  // Returns the Secrets or Configs of the ContainerSpec. `section` is "secrets" or "configs", and `ids` has
  // their IDs by their names in the swarm.
  Result<Json> file_references(std::string_view section,
                               const std::map<std::string, std::string>& ids) const {
    JsonArray out;
    const YamlNode* references = service_.find(section);
    if (!references) return out;
    const bool is_secret = section == "secrets";
    for (const YamlNode& reference : references->items) {
      const std::string name =
          find_sorted(project_.section(section), reference.text_of("source"))->text_of("name");
      const auto id = ids.find(name);
      if (id == ids.end())
        return fail(Code::kNotFound, (is_secret ? "secret not found: " : "config not found: ") + name);
      std::string target = reference.text_of("target");
      // The normalizer fills in this absolute default. The spec gets the relative name, as in a stack.
      const bool is_default =
          is_secret && !is_stack() && target == "/run/secrets/" + reference.text_of("source");
      if (target.empty() || is_default) target = reference.text_of("source");
      const std::string mode = reference.text_of("mode");
      const JsonObject file{{"Name", target},
                            {"UID", reference.find("uid") ? reference.text_of("uid") : "0"},
                            {"GID", reference.find("gid") ? reference.text_of("gid") : "0"},
                            {"Mode", mode.empty() ? 0444 : std::strtol(mode.c_str(), nullptr, 8)}};
      out.push_back(JsonObject{{is_secret ? "SecretID" : "ConfigID", id->second},
                               {is_secret ? "SecretName" : "ConfigName", name},
                               {"File", file}});
    }
    return sorted_by(std::move(out), is_secret ? "SecretName" : "ConfigName");
  }

  // The legacy fields such as `mem_limit` also apply, unless `deploy.resources` overrides them.
  JsonObject resources() const {
    JsonObject limits;
    JsonObject reservations;
    if (const YamlNode* cpus = service_.find("cpus")) limits["NanoCPUs"] = to_nano_cpus(*cpus);
    if (service_.find("mem_limit")) limits["MemoryBytes"] = integer_field(service_, "mem_limit");
    if (service_.find("pids_limit")) limits["Pids"] = integer_field(service_, "pids_limit");
    if (service_.find("mem_reservation"))
      reservations["MemoryBytes"] = integer_field(service_, "mem_reservation");
    for (const auto& [field, out] :
         {std::pair("limits", &limits), std::pair("reservations", &reservations)}) {
      const YamlNode* config = find_path(service_, {"deploy", "resources", field});
      if (!config) continue;
      if (const YamlNode* cpus = config->find("cpus")) (*out)["NanoCPUs"] = to_nano_cpus(*cpus);
      if (config->find("memory")) (*out)["MemoryBytes"] = integer_field(*config, "memory");
      if (config->find("pids")) (*out)["Pids"] = integer_field(*config, "pids");
      if (const YamlNode* generic = config->find("generic_resources"))
        (*out)["GenericResources"] = generic_resources(*generic);
    }
    JsonObject out;
    if (!limits.empty()) out["Limits"] = std::move(limits);
    if (!reservations.empty()) out["Reservations"] = std::move(reservations);
    return out;
  }

  static JsonArray generic_resources(const YamlNode& list) {
    JsonArray out;
    for (const YamlNode& item : list.items) {
      const YamlNode* spec = item.find("discrete_resource_spec");
      if (spec)
        out.push_back(
            JsonObject{{"DiscreteResourceSpec", JsonObject{{"Kind", spec->text_of("kind")},
                                                           {"Value", integer_field(*spec, "value")}}}});
    }
    return out;
  }

  // Without `deploy.restart_policy`, the `restart` field applies. Without either, the swarm replaces a task
  // whenever it exits, except for an implicit job. `docker stack deploy` treats `restart: "no"` like no
  // policy.
  JsonObject restart_policy() const {
    if (const YamlNode* config = find_path(service_, {"deploy", "restart_policy"})) {
      JsonObject out{{"Condition", config->find("condition") ? config->text_of("condition") : "any"}};
      if (config->find("delay")) out["Delay"] = nanoseconds_field(*config, "delay");
      if (config->find("max_attempts")) out["MaxAttempts"] = integer_field(*config, "max_attempts");
      if (config->find("window")) out["Window"] = nanoseconds_field(*config, "window");
      return out;
    }
    const std::string restart_field = service_.text_of("restart");
    if (is_implicit_job()) return {{"Condition", "none"}};
    if (restart_field.empty() || (restart_field == "no" && is_stack())) return {};
    if (restart_field == "no") return {{"Condition", "none"}};
    // The remaining policies, "always" and "unless-stopped", restart a task after any exit.
    if (!restart_field.starts_with("on-failure")) return {{"Condition", "any"}};
    JsonObject out{{"Condition", "on-failure"}};
    // "on-failure:N" limits the number of attempts.
    if (const size_t colon = restart_field.find(':'); colon != std::string::npos)
      out["MaxAttempts"] = parse_go_decimal(restart_field.substr(colon + 1)).value_or(0);
    return out;
  }

  JsonObject placement() const {
    JsonObject out;
    const YamlNode* config = find_path(service_, {"deploy", "placement"});
    if (config) {
      out["Constraints"] = to_string_array(config->find("constraints"));
      if (config->find("max_replicas_per_node"))
        out["MaxReplicas"] = integer_field(*config, "max_replicas_per_node");
      if (const YamlNode* preferences = config->find("preferences")) {
        JsonArray converted;
        for (const YamlNode& preference : preferences->items)
          converted.push_back(
              JsonObject{{"Spread", JsonObject{{"SpreadDescriptor", preference.text_of("spread")}}}});
        out["Preferences"] = std::move(converted);
      }
    }
    const std::vector<std::string> platform = split(service_.text_of("platform"), '/');
    if (platform.size() > 1)
      out["Platforms"] = JsonArray{JsonObject{{"OS", platform[0]}, {"Architecture", platform[1]}}};
    return out;
  }

  JsonArray network_attachments() const {
    JsonArray out;
    // `docker stack deploy` ignores `network_mode`. Under Compose's rules, "host" and "none" name the node's
    // own networks, and other modes are rejected before the deployment.
    if (const std::string mode = service_.text_of("network_mode"); !mode.empty() && !is_stack()) {
      out.push_back(JsonObject{{"Target", mode}});
      return out;
    }
    const YamlNode* attached = service_.find("networks");
    if (!attached) return out;
    for (const YamlEntry& entry : attached->entries) {
      const YamlNode* network = find_sorted(project_.section("networks"), entry.key);
      const std::string target = network ? network->text_of("name") : entry.key;
      JsonArray aliases = to_string_array(entry.value.find("aliases"));
      // The alias lets other services use the name without the stack's prefix. The networks host, bridge and
      // none have no aliases.
      if (!is_node_network(target)) aliases.emplace_back(name_);
      JsonObject attachment{{"Target", target}, {"Aliases", std::move(aliases)}};
      if (entry.value.find("driver_opts"))
        attachment["DriverOpts"] = to_string_map(entry.value.find("driver_opts"));
      out.push_back(std::move(attachment));
    }
    return sorted_by(std::move(out), "Target");
  }

  // A service that others wait for with `service_completed_successfully` becomes a job, unless the file sets
  // `deploy.mode`, or a `restart` other than "no".
  bool is_implicit_job() const {
    const std::string restart = service_.text_of("restart");
    if ((!restart.empty() && restart != "no") || find_path(service_, {"deploy", "mode"})) return false;
    return project_.awaited_services.contains(name_);
  }

  Result<Json> service_mode() const {
    const YamlNode* deploy = service_.find("deploy");
    const YamlNode* replicas = deploy ? deploy->find("replicas") : nullptr;
    if (!replicas) replicas = service_.find("scale");
    const int64_t count = replicas ? to_integer(*replicas) : 1;
    const std::string mode = is_implicit_job() ? "replicated-job" : deploy ? deploy->text_of("mode") : "";
    if (mode.empty() || mode == "replicated")
      return JsonObject{{"Replicated", JsonObject{{"Replicas", count}}}};
    if (mode == "replicated-job")
      return JsonObject{{"ReplicatedJob", JsonObject{{"MaxConcurrent", count}, {"TotalCompletions", count}}}};
    if (replicas)
      return fail(Code::kInvalid, "services." + name_ + ".deploy.replicas: a " + mode +
                                      " service runs one task per node; remove replicas");
    if (mode == "global") return JsonObject{{"Global", JsonObject()}};
    if (mode == "global-job") return JsonObject{{"GlobalJob", JsonObject()}};
    return fail(Code::kInvalid,
                "services." + name_ + ".deploy.mode: \"" + mode +
                    "\" is invalid: must be replicated, global, replicated-job or global-job");
  }

  static JsonObject update_config(const YamlNode& config) {
    JsonObject out{{"Parallelism", config.find("parallelism") ? integer_field(config, "parallelism") : 1}};
    if (config.find("delay")) out["Delay"] = nanoseconds_field(config, "delay");
    if (config.find("failure_action")) out["FailureAction"] = config.text_of("failure_action");
    if (config.find("monitor")) out["Monitor"] = nanoseconds_field(config, "monitor");
    if (config.find("max_failure_ratio"))
      out["MaxFailureRatio"] = std::strtod(config.text_of("max_failure_ratio").c_str(), nullptr);
    if (config.find("order")) out["Order"] = config.text_of("order");
    return out;
  }

  JsonObject endpoint_spec() const {
    JsonObject out;
    if (const YamlNode* mode = find_path(service_, {"deploy", "endpoint_mode"}))
      out["Mode"] = lower(mode->text);
    JsonArray port_configs;
    if (const YamlNode* ports = service_.find("ports")) {
      for (const YamlNode& port : ports->items) {
        const std::string published = port.text_of("published");
        // `published` is a port or a range "FIRST-LAST". Without it, the port is 0 and the swarm chooses one.
        const size_t dash = published.find('-');
        const int64_t first =
            std::clamp<int64_t>(parse_int(published.substr(0, dash)).value_or(0), -1, kPortLimit);
        const int64_t last = dash == std::string::npos
                                 ? first
                                 : std::min(parse_int(published.substr(dash + 1)).value_or(0), kPortLimit);
        // Each port of a published range is routed to the same target port.
        for (int64_t number = first; number <= std::max(first, last); ++number)
          port_configs.push_back(
              JsonObject{{"Protocol", port.find("protocol") ? lower(port.text_of("protocol")) : "tcp"},
                         {"TargetPort", integer_field(port, "target")},
                         {"PublishedPort", number},
                         {"PublishMode", port.find("mode") ? port.text_of("mode") : "ingress"}});
      }
    }
    out["Ports"] = sorted(std::move(port_configs),
                          [](const Json& port) { return port.at("PublishedPort").get_int64(); });
    return out;
  }

  const Project& project_;
  const std::string& stack_;
  const std::string& name_;
  const YamlNode& service_;
  const StackIds& ids_;
};

}  // namespace

Result<JsonObject> make_stack_service_request(const Project& project, const std::string& stack,
                                              const std::string& service, const std::string& image,
                                              const StackIds& ids) {
  return ServiceSpecBuilder(project, stack, service, ids).build(image);
}

}  // namespace panal::compose
