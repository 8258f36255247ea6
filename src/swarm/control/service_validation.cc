#include "swarm/control/service_validation.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "image/reference.h"
#include "model/loopback_ports.h"
#include "network/endpoint_options.h"
#include "network/ignored_options.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/service_volumes.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/pending_message.h"
#include "swarm/spec/backup_label.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/task_template.h"

namespace panal::control {

// ---- The task template

static Result<> check_image(const std::string& image) {
  if (image.empty()) return invalid_argument("ContainerSpec: image reference must be provided");
  if (!parse_tagged_reference(image))
    return invalid_argument("ContainerSpec: \"" + image + "\" is not a valid repository/tag");
  return {};
}

static Result<> check_privileges(const Privileges& privileges) {
  const std::string& seccomp = privileges.seccomp.mode;
  if (!seccomp.empty() && seccomp != "default" && seccomp != "unconfined" && seccomp != "custom")
    return invalid_argument("unknown seccomp mode \"" + seccomp + "\": use default, unconfined or custom");
  if ((seccomp == "custom") == privileges.seccomp.profile.empty())
    return invalid_argument(seccomp == "custom" ? "seccomp mode \"custom\" requires a profile"
                                                : "a seccomp profile requires seccomp mode \"custom\"");
  const std::string& apparmor = privileges.apparmor.mode;
  if (!apparmor.empty() && apparmor != "default" && apparmor != "disabled")
    return invalid_argument("unknown AppArmor mode \"" + apparmor + "\": use default or disabled");
  return {};
}

// Each kind of generic resource may be reserved by one count and by distinct names.
static Result<> check_generic_reservations(const std::vector<GenericResource>& requested) {
  for (const auto& resource : requested) {
    // Each resource overlaps itself, so a second match is a conflict. An empty name stands for a count.
    const auto overlaps = [&](const GenericResource& other) {
      return other.kind == resource.kind && other.name == resource.name;
    };
    if (resource.kind.empty() || resource.count < 0 || std::ranges::count_if(requested, overlaps) > 1)
      return invalid_argument("invalid argument for resource " + resource.kind +
                              ": reserve at most one count, and each name only once");
  }
  return {};
}

static Result<> check_task_options(const TaskSpec& task) {
  TRYV(check_privileges(task.container.privileges));
  TRYV(check_generic_reservations(task.reservations.generic));
  if (task.container.oom_score_adj < -1000 || task.container.oom_score_adj > 1000)
    return invalid_argument("Invalid value " + std::to_string(task.container.oom_score_adj) +
                            ", range for oom score adj is [-1000, 1000].");
  // A swap limit requires a memory limit, and -1 means unlimited.
  if (task.swap_bytes && (*task.swap_bytes < -1 || task.limits.memory_bytes == 0))
    return invalid_argument(task.limits.memory_bytes == 0
                                ? "SwapBytes requires a memory limit"
                                : "invalid SwapBytes: it must be -1 (unlimited) or greater");
  return {};
}

static Result<> check_resources(const ResourceLimits& resources) {
  constexpr int64_t kMinNanoCpus = 1'000'000;
  constexpr int64_t kMinMemoryBytes = 4 << 20;
  if (resources.nano_cpus != 0 && resources.nano_cpus < kMinNanoCpus)
    return invalid_argument("invalid cpu value " +
                            std::to_string(static_cast<double>(resources.nano_cpus) / 1e9) +
                            ": Must be at least 0.001");
  if (resources.memory_bytes != 0 && resources.memory_bytes < kMinMemoryBytes)
    return invalid_argument("invalid memory value " + std::to_string(resources.memory_bytes) +
                            ": Must be at least 4MiB");
  return {};
}

static Result<> check_task_template(const TaskSpec& task) {
  TRYV(check_image(task.container.image));
  TRYV(parse_constraints(task.placement.constraints));
  if (!task.runtime.empty() && task.runtime != "container")
    return fail(Code::kUnsupported, "TaskTemplate.Runtime " + task.runtime + " is not supported yet");
  TRYV(check_task_options(task));
  TRYV(check_resources(task.limits));
  TRYV(check_resources(task.reservations));
  if (task.restart.condition.is_unknown())
    return invalid_argument("invalid restart condition " + task.restart.condition.name());
  return {};
}

static Result<> check_platforms(const std::vector<Platform>& platforms) {
  constexpr size_t kMaxLength = 64;
  for (const Platform& platform : platforms)
    if (platform.architecture.size() > kMaxLength || platform.os.size() > kMaxLength)
      return invalid_argument("invalid platform");
  return {};
}

static Result<> check_mount_paths(const std::vector<Mount>& mounts) {
  for (const Mount& mount : mounts) {
    if (mount.target.empty()) return invalid_argument("invalid mount target, must be an absolute path: ");
    if (mount.type == "bind" && !mount.source.starts_with('/'))
      return invalid_argument("invalid bind mount source, must be an absolute path: " + mount.source);
  }
  return {};
}

// ---- Updates and ports

static Result<> check_update_config(const UpdateConfig& config) {
  if (config.order.is_unknown())
    return invalid_argument("invalid update order: \"" + config.order.name() + "\"");
  if (config.failure_action.is_unknown())
    return invalid_argument("unrecognized update failure action " + config.failure_action.name());
  if (config.max_failure_ratio < 0 || config.max_failure_ratio > 1)
    return invalid_argument("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
  if (config.delay < 0) return invalid_argument("TaskSpec: update-delay cannot be negative");
  if (config.monitor < 0) return invalid_argument("TaskSpec: update-monitor cannot be negative");
  return {};
}

static Result<> check_endpoint_spec(const ServiceSpec& spec) {
  constexpr uint32_t kMaxPort = 65535;
  if (!spec.endpoint_mode.is_set() || spec.endpoint_mode.is_unknown())
    return invalid_argument("invalid endpoint mode " + spec.endpoint_mode.name());
  std::set<std::pair<std::string, uint32_t>> published;
  for (const PortConfig& port : spec.ports) {
    if (port.target == 0 || port.target > kMaxPort || port.published > kMaxPort)
      return invalid_argument("invalid port number");
    if (port.protocol != "tcp" && port.protocol != "udp" && port.protocol != "sctp")
      return fail(Code::kUnsupported, "publishing " + port.protocol + " ports is not supported yet");
    if (!port.mode.is_set() || port.mode.is_unknown())
      return invalid_argument("invalid publish mode " + port.mode.name());
    if (port.mode == PublishMode::kIngress && spec.endpoint_mode == EndpointMode::kDnsRoundRobin)
      return invalid_argument("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    if (port.published && !published.insert({port.protocol, port.published}).second)
      return invalid_argument("EndpointSpec: duplicate published ports provided");
  }
  return {};
}

static Result<> check_loopback_ports(const ServiceSpec& spec) {
  for (const PortConfig& port : spec.ports) {
    if (!is_loopback_port(port)) continue;
    const std::string addresses = port.name.substr(kHostIpPrefix.size());
    const auto invalid = [&](std::string_view reason) {
      return invalid_argument(
          fmt::format("cannot publish port {} on {}: {}", port.target, addresses, reason));
    };
    if (!is_service_host_ip(addresses) && addresses != kBothLoopbackIps) return invalid(kHostIpRule);
    if (std::ranges::count(spec.task.networks, "host", &NetworkAttachment::target) > 0)
      return invalid("on the \"host\" network, the task chooses the address that it listens on");
  }
  return {};
}

// ---- Networks

// Fails unless a service may attach to the network, which must be a swarm network or a predefined one such as
// "host". The engine's local networks are consulted only to choose the error.
static Result<> check_network_target(const Context& context, const std::string& name) {
  const ClusterNetwork* network = find_network(context.store, name);
  if (network && network->network.ingress)
    return invalid_argument("Service cannot be explicitly attached to the ingress network \"" +
                            network->network.name + "\"");
  if (network || is_predefined_network(name)) return {};
  const Network* local = context.local_network(name);
  // A local network of the swarm scope is only the engine's copy of one that has been removed.
  if (!local || local->scope == "swarm") return fail(Code::kNotFound, "network " + name + " not found");
  return fail(Code::kForbidden, "The network " + local->name +
                                    " cannot be used with services. Only networks scoped to the swarm can be "
                                    "used, such as those created with the overlay driver.");
}

// Validates a service on the "host" or "none" network. Its tasks cannot join another network, and no port can
// be mapped to them. Only "host" allows published ports, and only in host mode.
static Result<> check_exclusive_network(const ServiceSpec& spec, const std::string& network) {
  if (spec.task.networks.size() > 1)
    return invalid_argument(network == "host"
                                ? "container sharing network namespace with another container or host "
                                  "cannot be connected to any other network"
                                : "container cannot be connected to multiple networks with one of the "
                                  "networks in private (none) mode");
  for (const auto& config : spec.ports) {
    const std::string port = std::to_string(config.target);
    if (network == "none")
      return invalid_argument("cannot publish port " + port + ": the service uses the \"none\" network");
    if (config.mode != PublishMode::kHost)
      return invalid_argument(
          "cannot remap port " + port +
          " on the \"host\" network, where tasks use the node's ports directly: publish it as port " + port +
          " with mode=host");
  }
  return {};
}

static Result<> check_network_attachments(const Context& context, const ServiceSpec& spec) {
  for (const NetworkAttachment& attachment : spec.task.networks) {
    TRYV(check_network_target(context, attachment.target));
    TRYV(parse_endpoint_options(effective_endpoint_options(attachment.driver_opts)));
    if (attachment.target != "host" && attachment.target != "none") continue;
    if (!attachment.driver_opts.empty())
      return invalid_argument("the \"" + attachment.target + "\" network does not accept driver options");
    TRYV(check_exclusive_network(spec, attachment.target));
  }
  return {};
}

// ---- Secrets and configs

static Result<> check_secrets_exist(const Store& store, const ContainerSpec& container) {
  for (const NamedReference& secret : container.secrets)
    if (!store.secrets.contains(secret.id)) return invalid_argument("secret " + secret.name + " not found");
  for (const NamedReference& config : container.configs)
    if (!store.configs.contains(config.id)) return invalid_argument("config " + config.name + " not found");
  return {};
}

// Checks that the templates in the service's secrets and configs can be expanded for its tasks.
static Result<> check_templated_files(const Store& store, const ServiceSpec& spec) {
  const ContainerSpec& container = spec.task.container;
  // Only the existence of a referenced file matters here, so every file reads as empty.
  const auto reader = [](const std::string& kind, const std::vector<NamedReference>& refs) {
    return [&refs, kind](const std::string& file) -> Result<std::string> {
      if (std::ranges::find(refs, file, &NamedReference::file_name) != refs.end()) return "";
      return fail(Code::kNotFound, kind + " target " + file + " not found");
    };
  };
  const ClusterTask task = make_sample_task(spec);
  NodeDescription node;
  node.hostname = "node";
  const TemplateFiles files{container.env, reader("secret", container.secrets),
                            reader("config", container.configs)};
  const auto check = [&](const std::vector<NamedReference>& refs, const auto& objects) -> Result<> {
    for (const auto& reference : refs) {
      const auto object = objects.find(reference.id);
      if (object == objects.end() || object->second.templating.empty()) continue;
      const auto expanded = expand_file_template(object->second.data, {task, task.meta.id, node}, files);
      if (!expanded) return invalid_argument(reference.name + ": " + expanded.error().message);
    }
    return {};
  };
  TRYV(check(container.secrets, store.secrets));
  return check(container.configs, store.configs);
}

// Fails unless each secret or config reference has a target file name of its own.
static Result<> check_targets(const std::string& kind, const std::vector<NamedReference>& references) {
  std::map<std::string, std::string> names;  // by target
  for (const auto& reference : references) {
    if (reference.file_name.empty())
      return invalid_argument("malformed " + kind + " reference, no target provided");
    if (const auto [first, is_new] = names.emplace(reference.file_name, reference.name); !is_new)
      return invalid_argument(fmt::format("{} references '{}' and '{}' have a conflicting target: '{}'", kind,
                                          first->second, reference.name, reference.file_name));
  }
  return {};
}

// ---- The whole spec

Result<> check_service_spec(const Context& context, const ServiceSpec& spec, const std::string& service_id) {
  if (spec.name.empty()) return invalid_argument("meta: name must be provided");
  if (!is_valid_dns_component(spec.name))
    return invalid_argument("name must be valid as a DNS name component");
  TRYV(check_task_template(spec.task));
  if (spec.update) TRYV(check_update_config(*spec.update));
  if (spec.rollback) TRYV(check_update_config(*spec.rollback));
  TRYV(check_endpoint_spec(spec));
  TRYV(check_ports(context.store, service_id, spec.ports));
  TRYV(check_platforms(spec.task.placement.platforms));
  TRYV(check_network_attachments(context, spec));
  TRYV(check_service_volumes(context.store, spec));
  TRYV(check_secrets_exist(context.store, spec.task.container));
  TRYV(check_templated_files(context.store, spec));
  return check_mount_paths(spec.task.container.mounts);
}

// Rejects a spec whose tasks no node could start.
static Result<> check_tasks_can_start(const Context& context, const ServiceSpec& spec) {
  if (spec.task.restart.delay < 0) return invalid_argument("TaskSpec: restart-delay cannot be negative");
  if (spec.task.restart.window < 0) return invalid_argument("TaskSpec: restart-window cannot be negative");
  TRYV(check_targets("secret", spec.task.container.secrets));
  TRYV(check_targets("config", spec.task.container.configs));
  return context.check_runnable ? context.check_runnable(spec) : Result<>{};
}

// Validates an update: the name and the mode must stay the same, and the new tasks must be able to start. An
// error that the previous spec already had is tolerated, because an older release may have accepted it.
static Result<> check_spec_change(const Context& context, const ServiceSpec& before,
                                  const ServiceSpec& next) {
  if (next.name != before.name)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = renaming services is not supported");
  if (next.mode != before.mode)
    return fail(Code::kUnsupported,
                "rpc error: code = Unimplemented desc = service mode change is not allowed");
  auto result = check_tasks_can_start(context, next);
  if (result) return {};
  const auto previous_result = check_tasks_can_start(context, before);
  const bool is_inherited = !previous_result && previous_result.error().message == result.error().message;
  return is_inherited ? Result<>{} : result;
}

// Adds SwarmKit's gRPC prefix to the validation errors of check_policies().
static Result<> check_policy_labels(const ServiceSpec& spec, const ServiceSpec* before) {
  auto result = check_policies(spec, before);
  if (!result && result.error().code == Code::kInvalid) return invalid_argument(result.error().message);
  return result;
}

Result<> validate_service(const Context& context, const ServiceSpec& spec, const Service* current) {
  TRYV(check_service_spec(context, spec, current ? current->meta.id : ""));
  TRYV(current ? check_spec_change(context, current->spec, spec) : check_tasks_can_start(context, spec));
  TRYV(check_loopback_ports(spec));
  if (is_job(spec.mode) && spec.update) return invalid_argument("Jobs may not have an update config");
  TRYV(check_policy_labels(spec, current ? &current->spec : nullptr));
  TRYV(check_service_routes(context.store, spec, current));
  if (uses_routing_mesh(spec) && !find_ingress(context.store))
    return failed_precondition("service needs ingress network, but no ingress network is present");
  return {};
}

std::vector<std::string> ignored_options(const ServiceSpec& spec) {
  std::vector<std::string> warnings;
  for (const auto& key : spec.task.placement.spread)
    // A preference has the same keys as a constraint, so a dummy constraint validates its key.
    if (!parse_constraints({key + "==x"}))
      warnings.push_back("the placement preference spread=" + key +
                         " has no effect: use node.labels.NAME or engine.labels.NAME");
  for (const auto& attachment : spec.task.networks) {
    std::ranges::move(
        ignored_option_warnings(attachment.driver_opts, effective_endpoint_options(attachment.driver_opts),
                                "an endpoint"),
        std::back_inserter(warnings));
    if (is_predefined_network(attachment.target) && !attachment.aliases.empty())
      warnings.push_back("aliases have no effect on the \"" + attachment.target + "\" network");
    for (const auto& port : spec.ports)
      if (attachment.target == "host" && port.published != 0 && port.published != port.target)
        warnings.push_back(fmt::format(
            "published port {} has no effect on the \"host\" network: clients must connect to port {}",
            port.published, port.target));
  }
  if (std::string warning = backup_label_warning(spec); !warning.empty())
    warnings.push_back(std::move(warning));
  return warnings;
}

std::string device_warning(const Store& store, const ServiceSpec& spec) {
  PendingMessageBuilder report;
  for (const auto& [id, node] : store.nodes) {
    // No devices count as held, because only what the node offers matters here.
    const auto devices = select_devices(node.description.device_offer, spec.task.devices, {});
    if (devices) return {};
    report.add(SchedulingFilter::kDeviceOffer, explain_shortage(devices.error()));
  }
  return "service " + spec.name + " cannot run yet: " + report.message();
}

}  // namespace panal::control
