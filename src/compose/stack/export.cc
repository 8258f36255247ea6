#include "compose/stack/export.h"

#include <fmt/core.h>

#include "base/json_path.h"
#include "compose/stack/stack.h"
#include "model/loopback_ports.h"

namespace panal::compose {

namespace {

using StringMap = std::map<std::string, std::string>;

struct ExportedField {
  ExportedField(std::string_view name, const auto& content) : key(name), value(content) {}
  std::string_view key;
  Json value;
};

// Leaves out the fields whose values are empty, zero or false.
JsonObject fields_of(std::initializer_list<ExportedField> fields) {
  JsonObject out;
  for (const auto& [key, value] : fields) {
    const bool is_empty = value.is_object()  ? value.get_object().empty()
                          : value.is_array() ? value.get_array().empty()
                                             : is_blank(value);
    if (!is_empty) out[key] = value;
  }
  return out;
}

std::string duration_text(int64_t nanoseconds) { return format_go_duration(Duration(nanoseconds)); }
std::string optional_duration(int64_t nanoseconds) { return nanoseconds ? duration_text(nanoseconds) : ""; }

std::string bytes_text(int64_t bytes) {
  constexpr int64_t kMebibyte = 1 << 20;
  return bytes == 0          ? ""
         : bytes % kMebibyte ? std::to_string(bytes)
                             : std::to_string(bytes / kMebibyte) + "M";
}

Json own_labels(StringMap labels) {
  labels.erase(kStackLabel);
  labels.erase(kStackImageLabel);
  return to_json(labels);
}

std::string without_prefix(const std::string& name, const std::string& stack) {
  const bool has_prefix = name.size() > stack.size() + 1 && name.starts_with(stack + "_");
  return has_prefix ? name.substr(stack.size() + 1) : name;
}

JsonObject export_healthcheck(const HealthConfig& health) {
  JsonObject out = fields_of({{"test", to_json(health.test)},
                              {"interval", optional_duration(health.interval)},
                              {"timeout", optional_duration(health.timeout)},
                              {"retries", health.retries},
                              {"start_period", optional_duration(health.start_period)},
                              {"start_interval", optional_duration(health.start_interval)}});
  // `disable` would drop the other fields, and that restarts the tasks.
  if (out.size() == 1 && health.test == std::vector<std::string>{"NONE"}) return {{"disable", true}};
  return out;
}

JsonObject export_mount(const Mount& mount) {
  return fields_of({{"type", mount.type},
                    {"source", mount.source},
                    {"target", mount.target},
                    {"read_only", mount.read_only},
                    {"consistency", mount.consistency},
                    {"bind", fields_of({{"propagation", mount.propagation}})},
                    {"volume", fields_of({{"nocopy", mount.no_copy}, {"subpath", mount.subpath}})},
                    {"image", fields_of({{"subpath", mount.image_subpath}})},
                    {"tmpfs", fields_of({{"size", mount.tmpfs_size_bytes}, {"mode", mount.tmpfs_mode}})}});
}

JsonArray export_references(const std::vector<NamedReference>& references) {
  JsonArray out;
  for (const NamedReference& reference : references) {
    JsonObject entry = fields_of({{"source", reference.name},
                                  {"target", reference.file_name},
                                  {"uid", reference.uid == "0" ? "" : reference.uid},
                                  {"gid", reference.gid == "0" ? "" : reference.gid}});
    if (reference.mode != NamedReference{}.mode) entry["mode"] = reference.mode;
    out.push_back(std::move(entry));
  }
  return out;
}

JsonArray export_security_options(const Privileges& privileges) {
  JsonArray out;
  if (privileges.no_new_privileges) out.emplace_back("no-new-privileges:true");
  if (privileges.seccomp.mode == "unconfined") out.emplace_back("seccomp:unconfined");
  if (privileges.seccomp.mode == "default") out.emplace_back("seccomp:builtin");
  if (privileges.apparmor.mode == "disabled") out.emplace_back("apparmor:unconfined");
  if (privileges.apparmor.mode == "default") out.emplace_back("apparmor:docker-default");
  if (privileges.selinux.disable) out.emplace_back("label:disable");
  return out;
}

JsonObject export_container(const ContainerSpec& container) {
  JsonArray mounts, hosts;
  JsonObject ulimits;
  for (const Mount& mount : container.mounts) mounts.push_back(export_mount(mount));
  for (const Ulimit& limit : container.ulimits)
    ulimits[limit.name] = JsonObject{{"soft", limit.soft}, {"hard", limit.hard}};
  // The spec has the lines of /etc/hosts.
  for (const std::string& line : container.hosts)
    hosts.emplace_back(line.substr(line.find(' ') + 1) + ":" + line.substr(0, line.find(' ')));

  JsonObject out = fields_of({{"image", container.image},
                              {"entrypoint", to_json(container.command)},
                              {"command", to_json(container.args)},
                              {"environment", to_json(container.env)},
                              {"labels", own_labels(container.labels)},
                              {"hostname", container.hostname},
                              {"user", container.user},
                              {"group_add", to_json(container.groups)},
                              {"working_dir", container.dir},
                              {"tty", container.tty},
                              {"stdin_open", container.open_stdin},
                              {"read_only", container.read_only},
                              {"volumes", mounts},
                              {"secrets", export_references(container.secrets)},
                              {"configs", export_references(container.configs)},
                              {"stop_signal", container.stop_signal},
                              {"dns", to_json(container.dns)},
                              {"dns_search", to_json(container.dns_search)},
                              {"dns_opt", to_json(container.dns_options)},
                              {"extra_hosts", hosts},
                              {"sysctls", to_json(container.sysctls)},
                              {"ulimits", ulimits},
                              {"cap_add", to_json(container.cap_add)},
                              {"cap_drop", to_json(container.cap_drop)},
                              {"security_opt", export_security_options(container.privileges)},
                              {"oom_score_adj", container.oom_score_adj}});
  if (container.stop_grace_period) out["stop_grace_period"] = duration_text(*container.stop_grace_period);
  if (container.health) out["healthcheck"] = export_healthcheck(*container.health);
  if (container.init) out["init"] = *container.init;
  return out;
}

JsonObject export_limits(const ResourceLimits& limits) {
  JsonArray generic;
  for (const GenericResource& resource : limits.generic)
    if (resource.name.empty())
      generic.push_back(JsonObject{
          {"discrete_resource_spec", JsonObject{{"kind", resource.kind}, {"value", resource.count}}}});
  const double cpus = static_cast<double>(limits.nano_cpus) / 1e9;
  return fields_of({{"cpus", limits.nano_cpus ? fmt::format("{}", cpus) : ""},
                    {"memory", bytes_text(limits.memory_bytes)},
                    {"pids", limits.pids},
                    {"generic_resources", generic}});
}

// A deployment replaces the tasks if it leaves out a section that was sent, even one with the defaults.
JsonObject export_restart_policy(const TaskRestartPolicy& policy, const JsonObject& sent) {
  if (sent.empty()) return {};
  return fields_of({{"condition", policy.condition.name()},
                    {"delay", sent.contains("Delay") ? duration_text(policy.delay) : ""},
                    {"max_attempts", policy.max_attempts},
                    {"window", optional_duration(policy.window)}});
}

// `sent` is the section in the spec, which has "Monitor" only if the client has set it.
JsonObject export_update_config(const std::optional<UpdateConfig>& config, const JsonObject& sent) {
  if (!config) return {};
  JsonObject out = fields_of({{"delay", optional_duration(config->delay)},
                              {"failure_action", config->failure_action.name()},
                              {"monitor", sent.contains("Monitor") ? duration_text(config->monitor) : ""},
                              {"max_failure_ratio", config->max_failure_ratio},
                              {"order", config->order.name()}});
  out["parallelism"] = config->parallelism;
  return out;
}

JsonObject export_deploy(const ServiceSpec& spec, const Json& json) {
  static constexpr const char* kModes[] = {"", "global", "replicated-job", "global-job"};
  const TaskSpec& task = spec.task;
  JsonArray preferences;
  for (const std::string& key : task.placement.spread) preferences.push_back(JsonObject{{"spread", key}});

  JsonObject out = fields_of(
      {{"mode", kModes[static_cast<size_t>(spec.mode)]},
       {"endpoint_mode", spec.endpoint_mode == EndpointMode::kDnsRoundRobin ? "dnsrr" : ""},
       {"labels", own_labels(spec.labels)},
       {"placement", fields_of({{"constraints", to_json(task.placement.constraints)},
                                {"preferences", preferences},
                                {"max_replicas_per_node", task.placement.max_replicas}})},
       {"resources", fields_of({{"limits", export_limits(task.limits)},
                                {"reservations", export_limits(task.reservations)}})},
       {"restart_policy",
        export_restart_policy(task.restart, object_at(json, {"TaskTemplate", "RestartPolicy"}))},
       {"update_config", export_update_config(spec.update, object_at(json, {"UpdateConfig"}))},
       {"rollback_config", export_update_config(spec.rollback, object_at(json, {"RollbackConfig"}))}});
  if (spec.mode == ServiceMode::kReplicated) out["replicas"] = spec.replicas;
  if (spec.mode == ServiceMode::kReplicatedJob) out["replicas"] = spec.total_completions;
  return out;
}

JsonObject export_networks(const ServiceSpec& spec) {
  JsonObject out;
  const std::string key = without_prefix(spec.name, stack_of(spec.labels));
  for (NetworkAttachment attachment : spec.task.networks) {
    // A deployment adds this alias by itself.
    if (const auto own = std::ranges::find(attachment.aliases, key); own != attachment.aliases.end())
      attachment.aliases.erase(own);
    out[attachment.target] = fields_of(
        {{"aliases", to_json(attachment.aliases)}, {"driver_opts", to_json(attachment.driver_opts)}});
  }
  return out;
}

// Adds one entry for each of the port's host addresses.
void export_port(const PortConfig& port, JsonArray& out) {
  const std::string protocol = port.protocol == "tcp" ? "" : port.protocol;
  if (port.mode == PublishMode::kHost || (port.published == 0 && !is_loopback_port(port))) {
    for (const std::string& address :
         is_loopback_port(port) ? host_ips_of(port.name) : std::vector{std::string()})
      out.push_back(fields_of({{"host_ip", address},
                               {"target", port.target},
                               {"published", port.published},
                               {"protocol", protocol},
                               {"mode", port.mode == PublishMode::kHost ? "host" : ""}}));
    return;
  }
  const std::string published = port.published == 0 ? "" : std::to_string(port.published);
  for (const std::string& address : host_ip_prefixes(port.name, ""))
    out.emplace_back(
        fmt::format("{}{}:{}{}{}", address, published, port.target, protocol.empty() ? "" : "/", protocol));
}

YamlNode to_yaml_node(const Json& json) {
  if (json.is_string()) return YamlNode::string(str(json));
  if (json.is_bool()) return YamlNode::boolean(json.get_bool());
  if (json.is_double()) return YamlNode::number(fmt::format("{}", json.get_double()));
  if (json.is_number()) return YamlNode::number(dump(json));
  YamlNode node = json.is_array() ? YamlNode::list() : YamlNode::map();
  for (const Json& item : array_at(json, {})) node.items.push_back(to_yaml_node(item));
  for (const auto& [key, value] : object_at(json, {})) node.entries.push_back({key, {}, to_yaml_node(value)});
  return node;
}

// Collects the top-level sections, and replaces the full names in the services with their keys.
class StackExporter {
 public:
  explicit StackExporter(const DeployedStack& stack) : stack_(stack) {}

  JsonObject run() {
    JsonObject services;
    for (Json json : stack_.specs) {
      JsonObject service = export_service(json);
      const ServiceSpec spec = take_service_spec(json);
      // Docker's client would replace the tasks if an empty section were left out.
      if (spec.task.log_driver) service.emplace("logging", JsonObject{});
      declare_networks(service);
      add_dependencies(spec.name, service);
      const ContainerSpec& container = spec.task.container;
      for (size_t i = 0; i < container.mounts.size(); ++i)
        if (const Mount& mount = container.mounts[i]; mount.type == "volume" && !mount.source.empty())
          service["volumes"].at(i).at("source") = declare("volumes", mount.source, describe_volume(mount));
      declare_files("secrets", container.secrets, service);
      declare_files("configs", container.configs, service);
      services[without_prefix(spec.name, stack_.name)] = std::move(service);
    }
    JsonObject file{{"version", "3.13"}, {"services", std::move(services)}};
    for (auto& [section, definitions] : sections_) file[section] = std::move(definitions);
    return file;
  }

 private:
  // Returns the key of the resource in the file. A definition replaces an earlier mention as external.
  std::string declare(const std::string& section, const std::string& name, JsonObject definition) {
    JsonObject& definitions = sections_[section];
    std::string& key = keys_[{section, name}];
    if (!key.empty() && definition.contains("external")) return key;
    if (key.empty()) {
      key = without_prefix(name, stack_.name);
      // A volume's name may be a template.
      std::erase_if(key,
                    [](unsigned char c) { return !std::isalnum(c) && c != '_' && c != '-' && c != '.'; });
      while (key.empty() || definitions.contains(key)) key += "_";
    }
    if (definition.contains("external") || name != scoped_name(stack_.name, key)) definition["name"] = name;
    definitions[key] = std::move(definition);
    return key;
  }

  JsonObject describe_volume(const Mount& mount) const {
    if (stack_of(mount.volume_labels) != stack_.name) return {{"external", true}};
    return fields_of({{"driver", mount.driver_name},
                      {"driver_opts", to_json(mount.driver_options)},
                      {"labels", own_labels(mount.volume_labels)}});
  }

  JsonObject describe_network(const std::string& name) const {
    const auto network =
        std::ranges::find(stack_.networks, name, [](const Json& json) { return string_at(json, {"Name"}); });
    if (network == stack_.networks.end() || stack_of(string_map_at(*network, {"Labels"})) != stack_.name)
      return {{"external", true}};
    StringMap options = string_map_at(*network, {"Options"});
    options.erase("com.docker.network.driver.overlay.vxlanid_list");
    const std::string driver = string_at(*network, {"Driver"});
    return fields_of({{"driver", driver == "overlay" ? "" : driver},
                      {"driver_opts", to_json(options)},
                      {"internal", bool_at(*network, {"Internal"})},
                      {"attachable", bool_at(*network, {"Attachable"})},
                      {"labels", own_labels(string_map_at(*network, {"Labels"}))}});
  }

  // `docker stack deploy` accepts only the list, which cannot express a condition.
  void add_dependencies(const std::string& name, JsonObject& service) const {
    if (!stack_.dependencies.contains(name)) return;
    JsonArray list;
    JsonObject conditions;
    for (const StepDependency& dependency : stack_.dependencies.at(name)) {
      const auto is_named = [&](const Json& spec) { return string_at(spec, {"Name"}) == dependency.service; };
      if (std::ranges::none_of(stack_.specs, is_named)) continue;
      const std::string key = without_prefix(dependency.service, stack_.name);
      JsonObject entry{{"condition", dependency.is_order_only   ? "service_started"
                                     : dependency.must_complete ? "service_completed_successfully"
                                                                : "service_healthy"}};
      if (dependency.is_optional) entry["required"] = false;
      conditions[key] = std::move(entry);
      if (dependency.is_order_only) list.emplace_back(key);
    }
    if (conditions.empty()) return;
    service["depends_on"] = list.size() == conditions.size() ? Json(list) : Json(conditions);
  }

  void declare_networks(JsonObject& service) {
    if (!service.contains("networks")) return;
    JsonObject by_key;
    for (const auto& [name, options] : service["networks"].get_object())
      by_key[declare("networks", name, describe_network(name))] = options;
    service["networks"] = std::move(by_key);
  }

  // The reference has the name from when it was written, and the object may since have become a version.
  void declare_files(const std::string& section, const std::vector<NamedReference>& references,
                     JsonObject& service) {
    for (size_t i = 0; i < references.size(); ++i) {
      const auto current = stack_.secret_names.find(references[i].id);
      const std::string& name = current == stack_.secret_names.end() ? references[i].name : current->second;
      service[section].at(i).at("source") = declare(section, name, {{"external", true}});
    }
  }

  const DeployedStack& stack_;
  std::map<std::string, JsonObject> sections_;
  std::map<std::pair<std::string, std::string>, std::string> keys_;  // by section and full name
};

}  // namespace

JsonObject export_service(const Json& json) {
  Json remainder = json;
  const ServiceSpec spec = take_service_spec(remainder);
  JsonArray ports;
  for (const PortConfig& port : spec.ports) export_port(port, ports);
  const LogDriver logging = spec.task.log_driver.value_or(LogDriver{});

  JsonObject out = export_container(spec.task.container);
  const JsonObject more =
      fields_of({{"ports", ports},
                 {"networks", export_networks(spec)},
                 {"logging", fields_of({{"driver", logging.name}, {"options", to_json(logging.options)}})},
                 {"deploy", export_deploy(spec, json)}});
  out.insert(more.begin(), more.end());
  return out;
}

YamlNode export_stack(const DeployedStack& stack) { return to_yaml_node(StackExporter(stack).run()); }

}  // namespace panal::compose
