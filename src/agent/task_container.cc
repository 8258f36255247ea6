#include "agent/task_container.h"

#include <set>

#include "base/text.h"
#include "engine/containers/validation.h"
#include "model/device_offer.h"
#include "swarm/spec/task_template.h"

namespace panal {

namespace {

// Visits every field that supports Go templates.
void for_each_template(TaskContainer& c, const std::function<void(std::string&)>& fn) {
  fn(c.config.hostname);
  for (auto& variable : c.config.env) fn(variable);
  for (auto& mount : c.host.mounts) {
    fn(mount.source);
    fn(mount.target);
    for (auto& [key, label] : mount.volume_labels) fn(label);
    for (auto& [key, option] : mount.driver_options) fn(option);
  }
}

// Converts lines of the form "IP name alias...", as in /etc/hosts, to the "name:IP" values of --add-host.
std::vector<std::string> extra_hosts(const std::vector<std::string>& lines) {
  std::vector<std::string> out;
  for (const auto& line : lines) {
    auto args = split(line, ' ');
    std::erase(args, "");
    for (size_t i = 1; i < args.size(); ++i) out.push_back(args[i] + ":" + args[0]);
  }
  return out;
}

// Converts a service's privileges to the values of `docker run --security-opt`.
std::vector<std::string> security_options(const Privileges& p) {
  std::vector<std::string> out;
  if (p.seccomp.mode == "unconfined") out.push_back("seccomp=unconfined");
  if (p.seccomp.mode == "custom") out.push_back("seccomp=" + p.seccomp.profile);
  if (p.apparmor.mode == "disabled") out.push_back("apparmor=unconfined");
  if (p.selinux.disable) out.push_back("label=disable");
  if (p.no_new_privileges) out.push_back("no-new-privileges=true");
  return out;
}

// Uses Docker's format: DOCKER_RESOURCE_GPU=UUID1,UUID2 for named resources, and the count for discrete ones.
std::vector<std::string> resource_variables(const std::vector<GenericResource>& resources) {
  std::map<std::string, std::vector<std::string>> by_kind;
  for (const auto& r : resources)
    by_kind[r.kind].push_back(r.name.empty() ? std::to_string(r.count) : r.name);
  std::vector<std::string> out;
  out.reserve(by_kind.size());
  for (const auto& [kind, values] : by_kind)
    out.push_back("DOCKER_RESOURCE_" + upper(kind) + "=" + join(values, ","));
  return out;
}

void set_limits(const TaskSpec& spec, HostConfig& host) {
  host.nano_cpus = spec.limits.nano_cpus;
  host.memory = spec.limits.memory_bytes;
  if (spec.limits.pids > 0) host.pids_limit = spec.limits.pids;
  // The spec limits swap alone, whereas `memory_swap` limits memory plus swap. -1 means unlimited.
  if (spec.swap_bytes) host.memory_swap = *spec.swap_bytes < 0 ? -1 : host.memory + *spec.swap_bytes;
  host.memory_swappiness = spec.memory_swappiness;
}

// Sets the devices, the device cgroup rules and the privileged flag. The CDI devices are those that the spec
// names plus the GPUs that the scheduler has chosen, which `task.devices` lists by their CDI names.
void set_devices(const ClusterTask& task, HostConfig& host) {
  const TaskDevices& requested = task.spec.devices;
  host.devices = requested.paths;
  host.device_cgroup_rules = requested.cgroup_rules;
  host.privileged = requested.privileged;
  std::set<std::string> cdi_names(requested.cdi_names.begin(), requested.cdi_names.end());
  for (const NamedDevice& device : task.devices)
    if (is_cdi_name(device.name)) cdi_names.insert(device.name);
  if (!cdi_names.empty())
    host.device_requests = {{.driver = "cdi", .device_ids = {cdi_names.begin(), cdi_names.end()}}};
}

// Leaves the Go templates in the spec as they are; make_task_container() expands them.
TaskContainer make_unexpanded_container(const ClusterTask& task, const std::string& node_id) {
  const ContainerSpec& spec = task.spec.container;
  TaskContainer out;
  // The task of a global service has the slot 0, and is named after its node instead.
  out.name =
      task.service_name + "." + (task.slot ? std::to_string(task.slot) : task.node_id) + "." + task.meta.id;
  ContainerConfig& config = out.config;
  config.image = spec.image;  // The name, not the ID, because users read it.
  config.hostname = spec.hostname;
  config.user = spec.user;
  config.working_dir = spec.dir;
  config.tty = spec.tty;
  config.open_stdin = spec.open_stdin;
  config.stop_signal = spec.stop_signal;
  config.healthcheck = spec.health;
  config.env = spec.env;
  for (auto& variable : resource_variables(task.generic_resources)) config.env.push_back(std::move(variable));
  // The grace period is in nanoseconds, and the timeout in seconds, rounded up.
  if (spec.stop_grace_period)
    config.stop_timeout = static_cast<int>((*spec.stop_grace_period + 999'999'999) / 1'000'000'000);
  if (!spec.command.empty()) config.entrypoint = spec.command;
  if (!spec.args.empty()) config.cmd = spec.args;
  config.labels = spec.labels;
  if (task.spec.has_read_api) config.labels[kApiLabel] = "read";
  config.labels[kTaskLabel] = task.meta.id;
  config.labels[kServiceLabel] = task.service_id;
  config.labels["com.docker.swarm.task"] = "";
  config.labels["com.docker.swarm.task.name"] = out.name;
  config.labels["com.docker.swarm.node.id"] = node_id;
  config.labels["com.docker.swarm.service.name"] = task.service_name;

  HostConfig& host = out.host;
  host.readonly_rootfs = spec.read_only;
  host.isolation = spec.isolation.empty() ? "default" : spec.isolation;
  host.init = spec.init;
  host.sysctls = spec.sysctls;
  host.cap_add = spec.cap_add;
  host.cap_drop = spec.cap_drop;
  host.ulimits = spec.ulimits;
  host.group_add = spec.groups;
  host.dns = spec.dns;
  host.dns_search = spec.dns_search;
  host.dns_options = spec.dns_options;
  host.extra_hosts = extra_hosts(spec.hosts);
  host.mounts = spec.mounts;
  host.security_opt = security_options(spec.privileges);
  host.oom_score_adj = static_cast<int>(spec.oom_score_adj);
  set_limits(task.spec, host);
  set_devices(task, host);
  // The networks "host", "bridge" and "none" are not swarm objects, and become the network mode.
  for (const auto& n : task.spec.networks)
    if (is_predefined_network(n.target)) host.network_mode = n.target;
  if (task.spec.log_driver) host.log_config = {task.spec.log_driver->name, task.spec.log_driver->options};
  return out;
}

}  // namespace

std::string task_id_of(const Container& container) {
  const auto label = container.config.labels.find(kTaskLabel);
  return container.managed_by_swarm && label != container.config.labels.end() ? label->second : "";
}

TaskContainer make_task_container(const ClusterTask& task, const std::string& node_id,
                                  const NodeDescription& node) {
  TaskContainer out = make_unexpanded_container(task, node_id);
  for_each_template(out, [&](std::string& text) {
    // An invalid template stays literal text, as in earlier releases.
    if (auto expanded = expand_template(text, {task, node_id, node})) text = std::move(*expanded);
  });
  return out;
}

// Returns the error of the first Go template in the container's fields that cannot be expanded.
static Result<> check_templates(TaskContainer container, const TemplateScope& scope) {
  Result<> outcome;
  for_each_template(container, [&](std::string& text) {
    if (auto expanded = expand_template(text, scope); !expanded && outcome)
      outcome = fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + expanded.error().message);
  });
  return outcome;
}

Result<> check_runnable(const ServiceSpec& spec) {
  // No node is chosen yet, so a sample task and node supply placeholder values for the templates.
  const ClusterTask sample = make_sample_task(spec);
  NodeDescription node;
  node.hostname = "node";
  TRYV(check_templates(make_unexpanded_container(sample, ""), {sample, sample.meta.id, node}));
  const TaskContainer container = make_task_container(sample, sample.meta.id, node);
  // Assume the optional host features, because some node may have them.
  HostFeatures any_machine;
  any_machine.apparmor = any_machine.recursive_read_only = true;
  TRYV(validate_container(container.config, container.host, any_machine));
  for (const auto& mount : container.host.mounts) TRYV(check_mount(mount));
  return {};
}

}  // namespace panal
