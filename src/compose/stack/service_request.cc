// Converts a Compose service to the spec of a swarm service. The swarm replaces the tasks when the order of a
// list changes, so lists are ordered as Docker's client orders them.
#include <fmt/core.h>

#include <algorithm>

#include "base/go_number.h"
#include "base/json_path.h"
#include "compose/plan/convert.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/mounts.h"
#include "compose/stack/privileges.h"
#include "compose/stack/stack.h"
#include "model/cluster_json.h"
#include "model/loopback_ports.h"

namespace panal::compose {
namespace {

constexpr int64_t kPortLimit = 65536;  // bounds a range; the daemon rejects this port

class ServiceRequestBuilder {
 public:
  ServiceRequestBuilder(const Project& project, const std::string& stack, const std::string& name,
                        const StackIds& ids)
      : project_(project),
        stack_(stack),
        name_(name),
        service_(*project.find_service(name)),
        deploy_(field_or_empty(service_, "deploy")),
        ids_(ids) {}

  Result<ServiceRequest> build(const std::string& image) && {
    spec_.name = scoped_name(stack_, name_);
    spec_.labels = texts_by_key(deploy_.find("labels"));
    spec_.labels[kStackLabel] = stack_;
    spec_.labels[kStackImageLabel] = image;
    spec_.task.container.image = image;
    set_container(spec_.task.container);
    TRYV(set_container_sections(spec_.task.container));
    set_resources(spec_.task);
    TRYV(set_restart_policy(spec_.task.restart));
    TRYV(set_placement(spec_.task.placement));
    set_networks(spec_.task.networks);
    if (const YamlNode* logging = service_.find("logging"))
      spec_.task.log_driver = LogDriver{logging->text_of("driver"), texts_by_key(logging->find("options"))};
    TRYV(set_mode());
    TRYV(set_update_config("update_config", "UpdateConfig", spec_.update));
    TRYV(set_update_config("rollback_config", "RollbackConfig", spec_.rollback));
    TRYV(set_endpoint());
    // Docker's client always sends these sections.
    for (const char* path : {"TaskTemplate.ContainerSpec.Privileges", "TaskTemplate.Resources",
                             "TaskTemplate.Placement", "EndpointSpec"})
      request_.spell_out(path);
    return std::move(request_);
  }

 private:
  bool is_stack() const { return project_.dialect == Dialect::kStack; }

  // The file's numbers are signed and have 64 bits, unlike some members of the spec.
  template <class T>
  Result<> assign(T& member, int64_t number, std::string_view field) const {
    if (!std::in_range<T>(number))
      return fail(Code::kInvalid, fmt::format("services.{}.{}: {} is out of range", name_, field, number));
    member = static_cast<T>(number);
    return {};
  }

  void set_container(ContainerSpec& container) {
    container.labels = texts_by_key(service_.find("labels"));
    container.labels[kStackLabel] = stack_;
    container.command = texts_of(service_.find("entrypoint"));
    container.args = texts_of(service_.find("command"));
    container.env = strings_at(to_env_list(service_.find("environment")), {});
    std::ranges::sort(container.env);
    container.hostname = service_.text_of("hostname");
    container.user = service_.text_of("user");
    container.dir = service_.text_of("working_dir");
    container.groups = texts_of(service_.find("group_add"));
    container.tty = is_enabled(service_, "tty");
    container.open_stdin = is_enabled(service_, "stdin_open");
    container.read_only = is_enabled(service_, "read_only");
    container.sysctls = texts_by_key(service_.find("sysctls"));
    container.stop_signal = service_.text_of("stop_signal");
    if (service_.find("stop_grace_period"))
      container.stop_grace_period = nanoseconds_field(service_, "stop_grace_period");
    if (service_.find("init")) container.init = is_enabled(service_, "init");
    if (service_.text_of("isolation") == "default") container.isolation = "default";
    // `docker stack deploy` ignores `oom_score_adj`.
    if (!is_stack()) container.oom_score_adj = integer_field(service_, "oom_score_adj");

    container.cap_add = texts_of(service_.find("cap_add"));
    container.cap_drop = texts_of(service_.find("cap_drop"));
    normalize_capabilities(container);

    container.dns = texts_of(service_.find("dns"));
    container.dns_search = texts_of(service_.find("dns_search"));
    container.dns_options = texts_of(service_.find("dns_opt"));
    if (service_.find("dns") || service_.find("dns_search") || service_.find("dns_opt"))
      request_.spell_out("TaskTemplate.ContainerSpec.DNSConfig");
    // The file has "NAME=ADDRESS", and the spec has the format of /etc/hosts.
    for (const std::string& host : texts_of(service_.find("extra_hosts")))
      container.hosts.push_back(host.substr(host.find('=') + 1) + " " + host.substr(0, host.find('=')));
  }

  Result<> set_container_sections(ContainerSpec& container) {
    // `docker stack deploy` ignores `security_opt`.
    if (!is_stack()) {
      TRY(container.privileges, stack_privileges(project_, service_));
    }
    if (const YamlNode* check = service_.find("healthcheck")) {
      TRY(container.health, from_json<HealthConfig>(to_healthcheck(*check)));
    }
    TRY(container.ulimits, from_json<std::vector<Ulimit>>(to_ulimits(field_or_empty(service_, "ulimits"))));
    if (const auto added = add_stack_mounts(project_, stack_, service_, request_); !added)
      return fail(wrap("services." + name_ + ".volumes", added.error()));
    TRYV(set_file_references("secrets", ids_.secrets, container.secrets));
    return set_file_references("configs", ids_.configs, container.configs);
  }

  // `section` is "secrets" or "configs", and `ids` has their IDs by their names in the swarm.
  Result<> set_file_references(std::string_view section, const std::map<std::string, std::string>& ids,
                               std::vector<NamedReference>& references) const {
    const bool is_secret = section == "secrets";
    for (const YamlNode& entry : field_or_empty(service_, section).items) {
      const std::string source = entry.text_of("source");
      const std::string name = find_sorted(project_.section(section), source)->text_of("name");
      const auto id = ids.find(name);
      if (id == ids.end())
        return fail(Code::kNotFound, (is_secret ? "secret not found: " : "config not found: ") + name);
      const std::string target = entry.text_of("target");
      // The normalizer fills in this absolute default. The spec gets the relative name, as in a stack.
      const bool is_default = is_secret && !is_stack() && target == "/run/secrets/" + source;
      references.push_back({.file_name = target.empty() || is_default ? source : target,
                            .uid = entry.find("uid") ? entry.text_of("uid") : "0",
                            .gid = entry.find("gid") ? entry.text_of("gid") : "0",
                            .id = id->second,
                            .name = name});
      if (const std::string mode = entry.text_of("mode"); !mode.empty())
        TRYV(assign(references.back().mode, std::strtol(mode.c_str(), nullptr, 8), section));
    }
    std::ranges::stable_sort(references, {}, &NamedReference::name);
    return {};
  }

  // `fields` are the names of the CPUs, the memory and the processes in `config`.
  static void read_limits(const YamlNode& config, const std::array<std::string_view, 3>& fields,
                          ResourceLimits& out) {
    if (const YamlNode* cpus = config.find(fields[0])) out.nano_cpus = to_nano_cpus(*cpus);
    if (const YamlNode* memory = config.find(fields[1])) out.memory_bytes = to_integer(*memory);
    if (const YamlNode* pids = config.find(fields[2])) out.pids = to_integer(*pids);
    for (const std::string_view field : fields) out.is_set |= config.find(field) != nullptr;
    for (const YamlNode& item : field_or_empty(config, "generic_resources").items)
      if (const YamlNode* resource = item.find("discrete_resource_spec"))
        out.generic.push_back(
            {.kind = resource->text_of("kind"), .count = integer_field(*resource, "value")});
  }

  // The legacy fields such as `mem_limit` also apply, unless `deploy.resources` overrides them.
  void set_resources(TaskSpec& task) {
    read_limits(service_, {"cpus", "mem_limit", "pids_limit"}, task.limits);
    task.reservations.is_set = service_.find("mem_reservation") != nullptr;
    task.reservations.memory_bytes = integer_field(service_, "mem_reservation");
    const YamlNode& resources = field_or_empty(deploy_, "resources");
    read_limits(field_or_empty(resources, "limits"), {"cpus", "memory", "pids"}, task.limits);
    read_limits(field_or_empty(resources, "reservations"), {"cpus", "memory", "pids"}, task.reservations);
    // The model cannot encode such a limit, so the daemon would never get to reject it.
    if (!task.limits.generic.empty())
      request_.set_raw("TaskTemplate.Resources.Limits.GenericResources", to_json(task.limits.generic));
  }

  // Without `deploy.restart_policy`, the `restart` field applies. Without either, the swarm replaces a task
  // whenever it exits, except for an implicit job. `docker stack deploy` treats `restart: "no"` like no
  // policy.
  Result<> set_restart_policy(TaskRestartPolicy& policy) {
    const std::string path = "TaskTemplate.RestartPolicy.";
    if (const YamlNode* config = deploy_.find("restart_policy")) {
      if (config->find("condition"))
        policy.condition = OpenEnum<RestartCondition>::parse(config->text_of("condition"));
      if (config->find("delay")) policy.delay = nanoseconds_field(*config, "delay");
      policy.window = nanoseconds_field(*config, "window");
      request_.spell_out(path + "Condition");
      for (const auto& [field, key] :
           {std::pair("delay", "Delay"), {"max_attempts", "MaxAttempts"}, {"window", "Window"}})
        if (config->find(field)) request_.spell_out(path + key);
      return assign(policy.max_attempts, integer_field(*config, "max_attempts"),
                    "deploy.restart_policy.max_attempts");
    }

    const std::string restart = service_.text_of("restart");
    if (!is_implicit_job() && (restart.empty() || (restart == "no" && is_stack()))) return {};
    request_.spell_out(path + "Condition");
    if (is_implicit_job() || restart == "no") policy.condition = RestartCondition::kNone;
    // "always" and "unless-stopped" keep the default condition. "on-failure:N" limits the number of attempts.
    if (!restart.starts_with("on-failure")) return {};
    policy.condition = RestartCondition::kOnFailure;
    return assign(policy.max_attempts, parse_go_decimal(restart.substr(restart.find(':') + 1)).value_or(0),
                  "restart");
  }

  Result<> set_placement(Placement& placement) const {
    const YamlNode& config = field_or_empty(deploy_, "placement");
    placement.constraints = texts_of(config.find("constraints"));
    for (const YamlNode& preference : field_or_empty(config, "preferences").items)
      placement.spread.push_back(preference.text_of("spread"));
    const std::vector<std::string> platform = split(service_.text_of("platform"), '/');
    if (platform.size() > 1) placement.platforms.push_back({.architecture = platform[1], .os = platform[0]});
    return assign(placement.max_replicas, integer_field(config, "max_replicas_per_node"),
                  "deploy.placement.max_replicas_per_node");
  }

  void set_networks(std::vector<NetworkAttachment>& networks) const {
    // `docker stack deploy` ignores `network_mode`. Under Compose's rules, "host" and "none" name the node's
    // own networks, and other modes are rejected before the deployment.
    if (const std::string mode = service_.text_of("network_mode"); !mode.empty() && !is_stack())
      return networks.push_back({.target = mode});
    for (const YamlEntry& entry : field_or_empty(service_, "networks").entries) {
      const YamlNode* network = find_sorted(project_.section("networks"), entry.key);
      networks.push_back({.target = network ? network->text_of("name") : entry.key,
                          .aliases = texts_of(entry.value.find("aliases")),
                          .driver_opts = texts_by_key(entry.value.find("driver_opts"))});
      // The alias lets other services use the name without the stack's prefix. The networks host, bridge and
      // none have no aliases.
      if (!is_predefined_network(networks.back().target)) networks.back().aliases.push_back(name_);
    }
    std::ranges::stable_sort(networks, {}, &NetworkAttachment::target);
  }

  // A service that others wait for with `service_completed_successfully` becomes a job, unless the file sets
  // `deploy.mode`, or a `restart` other than "no".
  bool is_implicit_job() const {
    const std::string restart = service_.text_of("restart");
    if ((!restart.empty() && restart != "no") || deploy_.find("mode")) return false;
    return project_.awaited_services.contains(name_);
  }

  Result<> set_mode() {
    const YamlNode* replicas = deploy_.find("replicas") ? deploy_.find("replicas") : service_.find("scale");
    const std::string mode = is_implicit_job() ? "replicated-job" : deploy_.text_of("mode");
    if (replicas) TRYV(assign(spec_.replicas, to_integer(*replicas), "deploy.replicas"));
    if (mode.empty() || mode == "replicated") {
      request_.spell_out("Mode.Replicated.Replicas");
    } else if (mode == "replicated-job") {
      spec_.mode = ServiceMode::kReplicatedJob;
      spec_.max_concurrent = spec_.total_completions = spec_.replicas;
    } else if (replicas) {
      return fail(Code::kInvalid, "services." + name_ + ".deploy.replicas: a " + mode +
                                      " service runs one task per node; remove replicas");
    } else if (mode == "global" || mode == "global-job") {
      spec_.mode = mode == "global" ? ServiceMode::kGlobal : ServiceMode::kGlobalJob;
    } else {
      return fail(Code::kInvalid,
                  "services." + name_ + ".deploy.mode: \"" + mode +
                      "\" is invalid: must be replicated, global, replicated-job or global-job");
    }
    return {};
  }

  // `field` and `key` name the section in the file and in the spec.
  Result<> set_update_config(const std::string& field, const std::string& key,
                             std::optional<UpdateConfig>& out) {
    const YamlNode* config = deploy_.find(field);
    if (!config || is_implicit_job()) return {};  // A job has no updates.
    out =
        UpdateConfig{.delay = nanoseconds_field(*config, "delay"),
                     .monitor = nanoseconds_field(*config, "monitor"),
                     .failure_action = OpenEnum<FailureAction>::parse(config->text_of("failure_action")),
                     .order = OpenEnum<UpdateOrder>::parse(config->text_of("order")),
                     .max_failure_ratio = std::strtod(config->text_of("max_failure_ratio").c_str(), nullptr)};
    // The daemon chooses the values that the file omits.
    for (const auto& [name, member] :
         {std::pair("monitor", ".Monitor"), {"failure_action", ".FailureAction"}, {"order", ".Order"}})
      if (!config->find(name)) request_.set_raw(key + member, nullptr);
    if (!config->find("parallelism")) return {};
    return assign(out->parallelism, integer_field(*config, "parallelism"),
                  "deploy." + field + ".parallelism");
  }

  Result<> set_endpoint() {
    if (const YamlNode* mode = deploy_.find("endpoint_mode")) {
      spec_.endpoint_mode = OpenEnum<EndpointMode>::parse(lower(mode->text));
      request_.spell_out("EndpointSpec.Mode");
    }
    for (const YamlNode& entry : field_or_empty(service_, "ports").items) {
      PortConfig port;
      if (const std::string address = port_host_ip(entry); !address.empty())
        port.name = loopback_port_name(address);
      if (entry.find("protocol")) port.protocol = lower(entry.text_of("protocol"));
      if (entry.find("mode")) port.mode = OpenEnum<PublishMode>::parse(entry.text_of("mode"));
      TRYV(assign(port.target, integer_field(entry, "target"), "ports"));
      // `published` is a port or a range "FIRST-LAST". Without it, the port is 0 and the swarm chooses one.
      const std::string published = entry.text_of("published");
      const size_t dash = published.find('-');
      const int64_t first = std::min(parse_int(published.substr(0, dash)).value_or(0), kPortLimit);
      const int64_t last = std::min(parse_int(published.substr(dash + 1)).value_or(0), kPortLimit);
      // Each port of a published range is routed to the same target port.
      for (int64_t number = first; number <= std::max(first, last); ++number) {
        TRYV(assign(port.published, number, "ports"));
        spec_.ports.push_back(port);
      }
    }
    spec_.ports = merge_loopback_ports(spec_.ports);
    std::ranges::stable_sort(spec_.ports, {}, &PortConfig::published);
    return {};
  }

  const Project& project_;
  const std::string& stack_;
  const std::string& name_;
  const YamlNode& service_;
  const YamlNode& deploy_;
  const StackIds& ids_;
  ServiceRequest request_;
  ServiceSpec& spec_ = request_.spec;
};

}  // namespace

Result<ServiceRequest> make_stack_service_request(const Project& project, const std::string& stack,
                                                  const std::string& service, const std::string& image,
                                                  const StackIds& ids) {
  return ServiceRequestBuilder(project, stack, service, ids).build(image);
}

}  // namespace panal::compose
