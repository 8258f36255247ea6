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

static std::unexpected<Error> invalid(const std::string& why) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + why);
}

// ---- networks

ServiceSpec with_network_ids(const Store& store, ServiceSpec s) {
  for (auto& n : s.task.networks)
    if (const auto* known = find_network(store, n.target)) n.target = known->meta.id;
  return s;
}

void name_predefined_networks(const ApiParts& parts, ServiceSpec& s) {
  for (auto& n : s.task.networks)
    if (const auto local = parts.networks.find(n.target); local && is_predefined_network((*local)->name))
      n.target = (*local)->name;
}

static Result<> check_network(const ApiParts& parts, const Manager& m, const std::string& name) {
  const ClusterNetwork* known = find_network(m.store(), name);
  if (known && known->network.ingress)
    return invalid("Service cannot be explicitly attached to the ingress network \"" + known->network.name +
                   "\"");
  if (known || is_predefined_network(name)) return {};
  const auto local = parts.networks.find(name);
  if (!local || (*local)->scope == "swarm") return fail(Code::kNotFound, "network " + name + " not found");
  return fail(Code::kForbidden, "The network " + (*local)->name +
                                    " cannot be used with services. Only networks scoped to the swarm can be "
                                    "used, such as those created with the overlay driver.");
}

// Who has the node's own network, or none, has no place for another one and no port that leads to it.
static Result<> check_alone(const ServiceSpec& s, const std::string& network) {
  if (s.task.networks.size() > 1)
    return invalid(network == "host" ? "container sharing network namespace with another container or host "
                                       "cannot be connected to any other network"
                                     : "container cannot be connected to multiple networks with one of the "
                                       "networks in private (none) mode");
  for (const auto& p : s.ports) {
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

Result<> check_networks(const ApiParts& parts, const Manager& m, const ServiceSpec& s) {
  for (const auto& n : s.task.networks) {
    TRYV(check_network(parts, m, n.target));
    TRYV(read_endpoint_options(n.driver_opts));
    if (!is_predefined_network(n.target)) continue;
    if (n.target == "bridge") continue;
    if (!n.driver_opts.empty())
      return invalid("the \"" + n.target + "\" network does not accept driver options");
    TRYV(check_alone(s, n.target));
  }
  return {};
}

// ---- templated secrets and configs

Result<> check_templating(const Store& store, const std::string& driver, const std::string& data) {
  if (driver.empty()) return {};
  if (driver != "golang")
    return fail(Code::kUnsupported,
                "template driver \"" + driver + "\" is not supported yet: use \"golang\"");
  TRYV(check_managers_know(store, "templated secrets and configs"));
  if (const auto known = check_file_template(data); !known) return invalid(known.error().message);
  return {};
}

Result<> check_files(const Store& store, const ServiceSpec& s) {
  const ContainerSpec& c = s.task.container;
  const auto reader = [](const std::string& kind, const std::vector<NamedReference>& refs) {
    return [&refs, kind](const std::string& file) -> Result<std::string> {
      if (std::ranges::find(refs, file, &NamedReference::file_name) != refs.end()) return "";
      return fail(Code::kNotFound, kind + " target " + file + " not found");
    };
  };
  const ClusterTask task = sample_task(s);
  NodeDescription node;
  node.hostname = "node";
  const TemplateFiles files{c.env, reader("secret", c.secrets), reader("config", c.configs)};
  const auto check = [&](const std::vector<NamedReference>& refs, const auto& objects) -> Result<> {
    for (const auto& r : refs) {
      const auto object = objects.find(r.id);
      if (object == objects.end() || object->second.templating.empty()) continue;
      const auto filled = fill_file(object->second.data, {task, task.meta.id, node}, files);
      if (!filled) return invalid(r.name + ": " + filled.error().message);
    }
    return {};
  };
  TRYV(check(c.secrets, store.secrets));
  return check(c.configs, store.configs);
}

// ---- the task

static Result<> check_privileges(const Privileges& p) {
  const std::string& seccomp = p.seccomp.mode;
  if (!seccomp.empty() && seccomp != "default" && seccomp != "unconfined" && seccomp != "custom")
    return invalid("unknown seccomp mode \"" + seccomp + "\": use default, unconfined or custom");
  if ((seccomp == "custom") == p.seccomp.profile.empty())
    return invalid(seccomp == "custom" ? "seccomp mode \"custom\" requires a profile"
                                       : "a seccomp profile requires seccomp mode \"custom\"");
  const std::string& apparmor = p.apparmor.mode;
  if (!apparmor.empty() && apparmor != "default" && apparmor != "disabled")
    return invalid("unknown AppArmor mode \"" + apparmor + "\": use default or disabled");
  return {};
}

static Result<> check_reserved(const std::vector<GenericResource>& wanted) {
  for (const auto& r : wanted) {
    const auto overlaps = [&](const GenericResource& other) {
      return other.kind == r.kind && (other.name == r.name || other.name.empty() || r.name.empty());
    };
    if (r.kind.empty() || r.count < 0 || std::ranges::count_if(wanted, overlaps) > 1)
      return invalid("invalid argument for resource " + r.kind +
                     ": reserve either a single count or a list of distinct names");
  }
  return {};
}

Result<> check_task_options(const TaskSpec& t) {
  TRYV(check_privileges(t.container.privileges));
  TRYV(check_reserved(t.reservations.generic));
  if (t.container.oom_score_adj < -1000 || t.container.oom_score_adj > 1000)
    return invalid("Invalid value " + std::to_string(t.container.oom_score_adj) +
                   ", range for oom score adj is [-1000, 1000].");
  if (t.swap_bytes && (*t.swap_bytes < -1 || t.limits.memory_bytes == 0))
    return invalid(t.limits.memory_bytes == 0 ? "SwapBytes requires a memory limit"
                                              : "invalid SwapBytes: it must be -1 (unlimited) or greater");
  return {};
}

static Result<> check_targets(const std::string& kind, const std::vector<NamedReference>& references) {
  std::map<std::string, std::string> names;  // by target
  for (const auto& r : references) {
    if (r.file_name.empty()) return invalid("malformed " + kind + " reference, no target provided");
    if (const auto [first, is_new] = names.emplace(r.file_name, r.name); !is_new)
      return invalid(fmt::format("{} references '{}' and '{}' have a conflicting target: '{}'", kind,
                                 first->second, r.name, r.file_name));
  }
  return {};
}

Result<> check_tasks_start(const ServiceSpec& s) {
  if (s.task.restart.delay < 0) return invalid("TaskSpec: restart-delay cannot be negative");
  if (s.task.restart.window < 0) return invalid("TaskSpec: restart-window cannot be negative");
  TRYV(check_targets("secret", s.task.container.secrets));
  TRYV(check_targets("config", s.task.container.configs));
  return check_runnable(s);
}

std::vector<std::string> ignored_options(const ServiceSpec& s) {
  std::vector<std::string> warnings;
  for (const auto& key : s.task.placement.spread)
    if (!parse_constraints({key + "==x"}))
      warnings.push_back("the placement preference spread=" + key +
                         " has no effect: use node.labels.NAME or engine.labels.NAME");
  for (const auto& n : s.task.networks) {
    if (is_predefined_network(n.target) && !n.aliases.empty())
      warnings.push_back("aliases have no effect on the \"" + n.target + "\" network");
    for (const auto& p : s.ports)
      if (n.target == "host" && p.published != 0 && p.published != p.target)
        warnings.push_back(fmt::format(
            "published port {} has no effect on the \"host\" network: clients must connect to port {}",
            p.published, p.target));
  }
  return warnings;
}

}  // namespace panal
