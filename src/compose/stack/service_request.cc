#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/mounts.h"
#include "compose/stack/privileges.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

constexpr int64_t kBeyondPorts = 65536;  // bounds a range; the engine rejects this port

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

class Request {
 public:
  Request(const Project& project, const std::string& stack, const std::string& name, const StackIds& ids)
      : project_(project),
        stack_(stack),
        name_(name),
        service_(*find_sorted(project.section("services"), name)),
        ids_(ids) {}

  Result<JsonObject> make(const std::string& image) {
    TRY(JsonObject container, this->container(image));
    JsonObject task{{"ContainerSpec", std::move(container)},
                    {"Resources", resources()},
                    {"Placement", placement()},
                    {"Networks", networks()}};
    if (JsonObject policy = restart_policy(); !policy.empty()) task["RestartPolicy"] = std::move(policy);
    if (const YamlNode* logging = service_.find("logging"))
      task["LogDriver"] =
          JsonObject{{"Name", logging->text_of("driver")}, {"Options", pairs_of(logging->find("options"))}};
    JsonObject labels = pairs_of(below(service_, {"deploy", "labels"}));
    labels[kStackLabel] = stack_;
    labels["com.docker.stack.image"] = image;
    JsonObject out{{"Name", stack_name(stack_, name_)},
                   {"Labels", std::move(labels)},
                   {"TaskTemplate", std::move(task)}};
    TRY(out["Mode"], mode());
    for (const auto& [field, name] :
         {std::pair("update_config", "UpdateConfig"), std::pair("rollback_config", "RollbackConfig")}) {
      if (const YamlNode* own = below(service_, {"deploy", field})) out[name] = rollout(*own);
    }
    out["EndpointSpec"] = endpoint();
    return out;
  }

 private:
  bool is_stack() const { return project_.dialect == Dialect::kStack; }

  Result<JsonObject> container(const std::string& image) {
    JsonObject labels = pairs_of(service_.find("labels"));
    labels[kStackLabel] = stack_;
    Capabilities capabilities =
        normalized_capabilities(texts_of(service_.find("cap_add")), texts_of(service_.find("cap_drop")));
    JsonObject out{{"Image", image},
                   {"Labels", std::move(labels)},
                   {"Env", sorted(variables_of(service_.find("environment")), str)},
                   {"Hostname", service_.text_of("hostname")},
                   {"User", service_.text_of("user")},
                   {"Dir", service_.text_of("working_dir")},
                   {"TTY", is_on(service_, "tty")},
                   {"OpenStdin", is_on(service_, "stdin_open")},
                   {"ReadOnly", is_on(service_, "read_only")},
                   {"StopSignal", service_.text_of("stop_signal")},
                   {"Groups", texts_of(service_.find("group_add"))},
                   {"CapabilityAdd", std::move(capabilities.added)},
                   {"CapabilityDrop", std::move(capabilities.dropped)},
                   {"Sysctls", pairs_of(service_.find("sysctls"))},
                   {"OomScoreAdj", is_stack() ? 0 : number_at(service_, "oom_score_adj")},
                   {"Hosts", hosts()}};
    if (service_.find("dns") || service_.find("dns_search") || service_.find("dns_opt"))
      out["DNSConfig"] = JsonObject{{"Nameservers", texts_of(service_.find("dns"))},
                                    {"Search", texts_of(service_.find("dns_search"))},
                                    {"Options", texts_of(service_.find("dns_opt"))}};
    if (service_.text_of("isolation") == "default") out["Isolation"] = "default";
    TRY(out["Privileges"], is_stack() ? Result<JsonObject>() : stack_privileges(project_, service_));
    // The swarm has other names for them than a container.
    if (service_.find("entrypoint")) out["Command"] = texts_of(service_.find("entrypoint"));
    if (service_.find("command")) out["Args"] = texts_of(service_.find("command"));
    if (service_.find("init")) out["Init"] = is_on(service_, "init");
    if (service_.find("stop_grace_period"))
      out["StopGracePeriod"] = nanoseconds_at(service_, "stop_grace_period");
    if (const YamlNode* check = service_.find("healthcheck")) out["Healthcheck"] = healthcheck(*check);
    if (const YamlNode* limits = service_.find("ulimits")) out["Ulimits"] = ulimits(*limits);
    auto mounts = stack_mounts(project_, stack_, service_);
    if (!mounts) return fail(wrap("services." + name_ + ".volumes", mounts.error()));
    out["Mounts"] = std::move(*mounts);
    TRY(out["Secrets"], files("secrets", ids_.secrets));
    TRY(out["Configs"], files("configs", ids_.configs));
    return out;
  }

  // "1.2.3.4 name", as in /etc/hosts.
  JsonArray hosts() const {
    JsonArray out;
    const YamlNode* all = service_.find("extra_hosts");
    if (!all) return out;
    for (const YamlNode& host : all->items) {
      const size_t equals = host.text.find('=');
      out.emplace_back(host.text.substr(equals + 1) + " " + host.text.substr(0, equals));
    }
    return out;
  }

  Result<Json> files(std::string_view section, const std::map<std::string, std::string>& ids) const {
    JsonArray out;
    const YamlNode* uses = service_.find(section);
    if (!uses) return out;
    const bool is_secret = section == "secrets";
    for (const YamlNode& use : uses->items) {
      const std::string name = find_sorted(project_.section(section), use.text_of("source"))->text_of("name");
      const auto id = ids.find(name);
      if (id == ids.end())
        return fail(Code::kNotFound, (is_secret ? "secret not found: " : "config not found: ") + name);
      std::string target = use.text_of("target");
      const bool is_default = is_secret && !is_stack() && target == "/run/secrets/" + use.text_of("source");
      if (target.empty() || is_default) target = use.text_of("source");
      const std::string mode = use.text_of("mode");
      const JsonObject file{{"Name", target},
                            {"UID", use.find("uid") ? use.text_of("uid") : "0"},
                            {"GID", use.find("gid") ? use.text_of("gid") : "0"},
                            {"Mode", mode.empty() ? 0444 : std::strtol(mode.c_str(), nullptr, 8)}};
      out.push_back(JsonObject{{is_secret ? "SecretID" : "ConfigID", id->second},
                               {is_secret ? "SecretName" : "ConfigName", name},
                               {"File", file}});
    }
    return sorted_by(std::move(out), is_secret ? "SecretName" : "ConfigName");
  }

  // What older files say of one machine means the same here.
  JsonObject resources() const {
    JsonObject limits;
    JsonObject reservations;
    if (const YamlNode* cpus = service_.find("cpus")) limits["NanoCPUs"] = billionths(*cpus);
    if (service_.find("mem_limit")) limits["MemoryBytes"] = number_at(service_, "mem_limit");
    if (service_.find("pids_limit")) limits["Pids"] = number_at(service_, "pids_limit");
    if (service_.find("mem_reservation"))
      reservations["MemoryBytes"] = number_at(service_, "mem_reservation");
    for (const auto& [field, out] :
         {std::pair("limits", &limits), std::pair("reservations", &reservations)}) {
      const YamlNode* own = below(service_, {"deploy", "resources", field});
      if (!own) continue;
      if (const YamlNode* cpus = own->find("cpus")) (*out)["NanoCPUs"] = billionths(*cpus);
      if (own->find("memory")) (*out)["MemoryBytes"] = number_at(*own, "memory");
      if (own->find("pids")) (*out)["Pids"] = number_at(*own, "pids");
      if (const YamlNode* generic = own->find("generic_resources"))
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
        out.push_back(JsonObject{{"DiscreteResourceSpec", JsonObject{{"Kind", spec->text_of("kind")},
                                                                     {"Value", number_at(*spec, "value")}}}});
    }
    return out;
  }

  // Without `deploy.restart_policy` the older `restart` counts; without both a task is replaced whenever it
  // ends. `docker stack deploy` treats `restart: "no"` like no policy.
  JsonObject restart_policy() const {
    if (const YamlNode* own = below(service_, {"deploy", "restart_policy"})) {
      JsonObject out{{"Condition", own->find("condition") ? own->text_of("condition") : "any"}};
      if (own->find("delay")) out["Delay"] = nanoseconds_at(*own, "delay");
      if (own->find("max_attempts")) out["MaxAttempts"] = number_at(*own, "max_attempts");
      if (own->find("window")) out["Window"] = nanoseconds_at(*own, "window");
      return out;
    }
    const std::string old = service_.text_of("restart");
    if (is_job()) return {{"Condition", "none"}};
    if (old.empty() || (old == "no" && is_stack())) return {};
    if (old == "no") return {{"Condition", "none"}};
    if (!old.starts_with("on-failure")) return {{"Condition", "any"}};
    JsonObject out{{"Condition", "on-failure"}};
    if (const size_t colon = old.find(':'); colon != std::string::npos)
      out["MaxAttempts"] = parse_int(old.substr(colon + 1)).value_or(0);
    return out;
  }

  JsonObject placement() const {
    JsonObject out;
    const YamlNode* own = below(service_, {"deploy", "placement"});
    if (own) {
      out["Constraints"] = texts_of(own->find("constraints"));
      if (own->find("max_replicas_per_node")) out["MaxReplicas"] = number_at(*own, "max_replicas_per_node");
      if (const YamlNode* preferences = own->find("preferences")) {
        JsonArray all;
        for (const YamlNode& preference : preferences->items)
          all.push_back(
              JsonObject{{"Spread", JsonObject{{"SpreadDescriptor", preference.text_of("spread")}}}});
        out["Preferences"] = std::move(all);
      }
    }
    const std::vector<std::string> platform = split(service_.text_of("platform"), '/');
    if (platform.size() > 1)
      out["Platforms"] = JsonArray{JsonObject{{"OS", platform[0]}, {"Architecture", platform[1]}}};
    return out;
  }

  JsonArray networks() const {
    JsonArray out;
    if (const std::string mode = service_.text_of("network_mode"); !mode.empty() && !is_stack()) {
      out.push_back(JsonObject{{"Target", mode}});
      return out;
    }
    const YamlNode* all = service_.find("networks");
    if (!all) return out;
    for (const YamlEntry& entry : all->entries) {
      const YamlNode* network = find_sorted(project_.section("networks"), entry.key);
      const std::string target = network ? network->text_of("name") : entry.key;
      JsonArray aliases = texts_of(entry.value.find("aliases"));
      if (!is_node_network(target)) aliases.emplace_back(name_);
      JsonObject one{{"Target", target}, {"Aliases", std::move(aliases)}};
      if (entry.value.find("driver_opts")) one["DriverOpts"] = pairs_of(entry.value.find("driver_opts"));
      out.push_back(std::move(one));
    }
    return sorted_by(std::move(out), "Target");
  }

  // One that others wait for to end well is a job, unless the file says what it is.
  bool is_job() const {
    const std::string restart = service_.text_of("restart");
    if ((!restart.empty() && restart != "no") || below(service_, {"deploy", "mode"})) return false;
    return project_.awaited.contains(name_);
  }

  Result<Json> mode() const {
    const YamlNode* deploy = service_.find("deploy");
    const YamlNode* replicas = deploy ? deploy->find("replicas") : nullptr;
    if (!replicas) replicas = service_.find("scale");
    const int64_t count = replicas ? number_of(*replicas) : 1;
    const std::string mode = is_job() ? "replicated-job" : deploy ? deploy->text_of("mode") : "";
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

  static JsonObject rollout(const YamlNode& own) {
    JsonObject out{{"Parallelism", own.find("parallelism") ? number_at(own, "parallelism") : 1}};
    if (own.find("delay")) out["Delay"] = nanoseconds_at(own, "delay");
    if (own.find("failure_action")) out["FailureAction"] = own.text_of("failure_action");
    if (own.find("monitor")) out["Monitor"] = nanoseconds_at(own, "monitor");
    if (own.find("max_failure_ratio"))
      out["MaxFailureRatio"] = std::strtod(own.text_of("max_failure_ratio").c_str(), nullptr);
    if (own.find("order")) out["Order"] = own.text_of("order");
    return out;
  }

  JsonObject endpoint() const {
    JsonObject out;
    if (const YamlNode* mode = below(service_, {"deploy", "endpoint_mode"})) out["Mode"] = lower(mode->text);
    JsonArray all;
    if (const YamlNode* ports = service_.find("ports")) {
      for (const YamlNode& port : ports->items) {
        const std::string published = port.text_of("published");
        const size_t dash = published.find('-');
        const int64_t first =
            std::clamp<int64_t>(parse_int(published.substr(0, dash)).value_or(0), -1, kBeyondPorts);
        const int64_t last = dash == std::string::npos
                                 ? first
                                 : std::min(parse_int(published.substr(dash + 1)).value_or(0), kBeyondPorts);
        // Of a range each port leads to all tasks.
        for (int64_t number = first; number <= std::max(first, last); ++number)
          all.push_back(
              JsonObject{{"Protocol", port.find("protocol") ? lower(port.text_of("protocol")) : "tcp"},
                         {"TargetPort", number_at(port, "target")},
                         {"PublishedPort", number},
                         {"PublishMode", port.find("mode") ? port.text_of("mode") : "ingress"}});
      }
    }
    out["Ports"] =
        sorted(std::move(all), [](const Json& port) { return port.at("PublishedPort").get_int64(); });
    return out;
  }

  const Project& project_;
  const std::string& stack_;
  const std::string& name_;
  const YamlNode& service_;
  const StackIds& ids_;
};

}  // namespace

Result<JsonObject> stack_service_request(const Project& project, const std::string& stack,
                                         const std::string& service, const std::string& image,
                                         const StackIds& ids) {
  return Request(project, stack, service, ids).make(image);
}

}  // namespace panal::compose
