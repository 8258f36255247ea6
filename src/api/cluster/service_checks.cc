#include "api/cluster/service_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/task_container.h"
#include "network/endpoint_options.h"
#include "store/rules.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/task_template.h"

namespace panal {

static std::unexpected<Error> invalid(const std::string& reason) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + reason);
}

// ---- Networks

ServiceSpec with_network_ids(const Store& store, ServiceSpec spec) {
  for (auto& attachment : spec.task.networks)
    if (const auto* found = find_network(store, attachment.target)) attachment.target = found->meta.id;
  return spec;
}

void normalize_predefined_networks(const ApiDeps& deps, ServiceSpec& spec) {
  for (auto& attachment : spec.task.networks)
    if (const auto local = deps.networks.find(attachment.target);
        local && is_predefined_network((*local)->name))
      attachment.target = (*local)->name;
}

static Result<> check_network(const ApiDeps& deps, const Manager& manager, const std::string& name) {
  const ClusterNetwork* found = find_network(manager.store(), name);
  if (found && found->network.ingress)
    return invalid("Service cannot be explicitly attached to the ingress network \"" + found->network.name +
                   "\"");
  if (found || is_predefined_network(name)) return {};
  const auto local = deps.networks.find(name);
  if (!local || (*local)->scope == "swarm") return fail(Code::kNotFound, "network " + name + " not found");
  return fail(Code::kForbidden, "The network " + (*local)->name +
                                    " cannot be used with services. Only networks scoped to the swarm can be "
                                    "used, such as those created with the overlay driver.");
}

// A task on the "host" or "none" network cannot join another network, and no port can be mapped to it.
static Result<> check_exclusive_network(const ServiceSpec& spec, const std::string& network) {
  if (spec.task.networks.size() > 1)
    return invalid(network == "host" ? "container sharing network namespace with another container or host "
                                       "cannot be connected to any other network"
                                     : "container cannot be connected to multiple networks with one of the "
                                       "networks in private (none) mode");
  for (const auto& p : spec.ports) {
    const std::string port = std::to_string(p.target);
    if (network == "none")
      return invalid("cannot publish port " + port + ": the service uses the \"none\" network");
    if (p.mode != "host")
      return invalid(
          "cannot remap port " + port +
          " on the \"host\" network, where tasks use the node's ports directly: publish it as port " + port +
          " with mode=host");
  }
  return {};
}

Result<> check_networks(const ApiDeps& deps, const Manager& manager, const ServiceSpec& spec) {
  for (const auto& attachment : spec.task.networks) {
    TRYV(check_network(deps, manager, attachment.target));
    TRYV(parse_endpoint_options(attachment.driver_opts));
    if (!is_predefined_network(attachment.target)) continue;
    if (attachment.target == "bridge") continue;
    if (!attachment.driver_opts.empty())
      return invalid("the \"" + attachment.target + "\" network does not accept driver options");
    TRYV(check_exclusive_network(spec, attachment.target));
  }
  return {};
}

// ---- Templated secrets and configs

Result<> check_templating(const Store& store, const std::string& driver, const std::string& data) {
  if (driver.empty()) return {};
  if (driver != "golang")
    return fail(Code::kUnsupported,
                "template driver \"" + driver + "\" is not supported yet: use \"golang\"");
  TRYV(check_managers_support(store, "templated secrets and configs"));
  if (const auto found = check_file_template(data); !found) return invalid(found.error().message);
  return {};
}

Result<> check_templated_files(const Store& store, const ServiceSpec& spec) {
  const ContainerSpec& container = spec.task.container;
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
      if (!expanded) return invalid(reference.name + ": " + expanded.error().message);
    }
    return {};
  };
  TRYV(check(container.secrets, store.secrets));
  return check(container.configs, store.configs);
}

// ---- Task options

static Result<> check_privileges(const Privileges& privileges) {
  const std::string& seccomp = privileges.seccomp.mode;
  if (!seccomp.empty() && seccomp != "default" && seccomp != "unconfined" && seccomp != "custom")
    return invalid("unknown seccomp mode \"" + seccomp + "\": use default, unconfined or custom");
  if ((seccomp == "custom") == privileges.seccomp.profile.empty())
    return invalid(seccomp == "custom" ? "seccomp mode \"custom\" requires a profile"
                                       : "a seccomp profile requires seccomp mode \"custom\"");
  const std::string& apparmor = privileges.apparmor.mode;
  if (!apparmor.empty() && apparmor != "default" && apparmor != "disabled")
    return invalid("unknown AppArmor mode \"" + apparmor + "\": use default or disabled");
  return {};
}

static Result<> check_generic_reservations(const std::vector<GenericResource>& requested) {
  for (const auto& resource : requested) {
    const auto overlaps = [&](const GenericResource& other) {
      return other.kind == resource.kind &&
             (other.name == resource.name || other.name.empty() || resource.name.empty());
    };
    if (resource.kind.empty() || resource.count < 0 || std::ranges::count_if(requested, overlaps) > 1)
      return invalid("invalid argument for resource " + resource.kind +
                     ": reserve either a single count or a list of distinct names");
  }
  return {};
}

Result<> check_task_options(const TaskSpec& task) {
  TRYV(check_privileges(task.container.privileges));
  TRYV(check_generic_reservations(task.reservations.generic));
  if (task.container.oom_score_adj < -1000 || task.container.oom_score_adj > 1000)
    return invalid("Invalid value " + std::to_string(task.container.oom_score_adj) +
                   ", range for oom score adj is [-1000, 1000].");
  if (task.swap_bytes && (*task.swap_bytes < -1 || task.limits.memory_bytes == 0))
    return invalid(task.limits.memory_bytes == 0 ? "SwapBytes requires a memory limit"
                                                 : "invalid SwapBytes: it must be -1 (unlimited) or greater");
  return {};
}

static Result<> check_targets(const std::string& kind, const std::vector<NamedReference>& references) {
  std::map<std::string, std::string> names;  // by target
  for (const auto& reference : references) {
    if (reference.file_name.empty()) return invalid("malformed " + kind + " reference, no target provided");
    if (const auto [first, is_new] = names.emplace(reference.file_name, reference.name); !is_new)
      return invalid(fmt::format("{} references '{}' and '{}' have a conflicting target: '{}'", kind,
                                 first->second, reference.name, reference.file_name));
  }
  return {};
}

Result<> check_tasks_can_start(const ServiceSpec& spec) {
  if (spec.task.restart.delay < 0) return invalid("TaskSpec: restart-delay cannot be negative");
  if (spec.task.restart.window < 0) return invalid("TaskSpec: restart-window cannot be negative");
  TRYV(check_targets("secret", spec.task.container.secrets));
  TRYV(check_targets("config", spec.task.container.configs));
  return check_runnable(spec);
}

std::vector<std::string> ignored_options(const ServiceSpec& spec) {
  std::vector<std::string> warnings;
  for (const auto& key : spec.task.placement.spread)
    if (!parse_constraints({key + "==x"}))
      warnings.push_back("the placement preference spread=" + key +
                         " has no effect: use node.labels.NAME or engine.labels.NAME");
  for (const auto& attachment : spec.task.networks) {
    if (is_predefined_network(attachment.target) && !attachment.aliases.empty())
      warnings.push_back("aliases have no effect on the \"" + attachment.target + "\" network");
    for (const auto& port : spec.ports)
      if (attachment.target == "host" && port.published != 0 && port.published != port.target)
        warnings.push_back(fmt::format(
            "published port {} has no effect on the \"host\" network: clients must connect to port {}",
            port.published, port.target));
  }
  return warnings;
}

}  // namespace panal
