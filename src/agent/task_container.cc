#include "agent/task_container.h"

#include "base/text.h"
#include "engine/containers/validation.h"
#include "swarm/spec/task_template.h"

namespace panal {

namespace {

/// Every text of a container in which placeholders stand for something.
void each_template(TaskContainer& c, const std::function<void(std::string&)>& fn) {
  fn(c.config.hostname);
  for (auto& variable : c.config.env) fn(variable);
  for (auto& mount : c.host.mounts) {
    fn(mount.source);
    fn(mount.target);
    for (auto& [key, label] : mount.volume_labels) fn(label);
    for (auto& [key, option] : mount.driver_options) fn(option);
  }
}

// "IP name alias...", as in /etc/hosts.
std::vector<std::string> extra_hosts(const std::vector<std::string>& lines) {
  std::vector<std::string> out;
  for (const auto& line : lines) {
    auto words = split(line, ' ');
    std::erase(words, "");
    for (size_t i = 1; i < words.size(); ++i) out.push_back(words[i] + ":" + words[0]);
  }
  return out;
}

std::vector<std::string> security_options(const Privileges& p) {
  std::vector<std::string> out;
  if (p.seccomp.mode == "unconfined") out.push_back("seccomp=unconfined");
  if (p.seccomp.mode == "custom") out.push_back("seccomp=" + p.seccomp.profile);
  if (p.apparmor.mode == "disabled") out.push_back("apparmor=unconfined");
  if (p.selinux.disable) out.push_back("label=disable");
  if (p.no_new_privileges) out.push_back("no-new-privileges=true");
  return out;
}

// As Docker gives it: DOCKER_RESOURCE_GPU=UUID1,UUID2, or how many there are of it.
std::vector<std::string> resource_variables(const std::vector<GenericResource>& given) {
  std::map<std::string, std::vector<std::string>> by_kind;
  for (const auto& r : given) by_kind[r.kind].push_back(r.name.empty() ? std::to_string(r.count) : r.name);
  std::vector<std::string> out;
  for (const auto& [kind, values] : by_kind)
    out.push_back("DOCKER_RESOURCE_" + upper(kind) + "=" + join(values, ","));
  return out;
}

void set_limits(const TaskSpec& spec, HostConfig& host) {
  host.nano_cpus = spec.limits.nano_cpus;
  host.memory = spec.limits.memory_bytes;
  if (spec.limits.pids > 0) host.pids_limit = spec.limits.pids;
  if (spec.swap_bytes) host.memory_swap = *spec.swap_bytes < 0 ? -1 : host.memory + *spec.swap_bytes;
  host.memory_swappiness = spec.memory_swappiness;
}

TaskContainer plain_container(const ClusterTask& t, const std::string& node_id) {
  const ContainerSpec& spec = t.spec.container;
  TaskContainer out;
  out.name = t.service_name + "." + (t.slot ? std::to_string(t.slot) : t.node_id) + "." + t.meta.id;
  ContainerConfig& config = out.config;
  config.image = spec.image;  // found again by its name, which is what people read
  config.hostname = spec.hostname;
  config.user = spec.user;
  config.working_dir = spec.dir;
  config.tty = spec.tty;
  config.open_stdin = spec.open_stdin;
  config.stop_signal = spec.stop_signal;
  config.healthcheck = spec.health;
  config.env = spec.env;
  for (auto& variable : resource_variables(t.generic_resources)) config.env.push_back(std::move(variable));
  if (spec.stop_grace_period)
    config.stop_timeout = static_cast<int>((*spec.stop_grace_period + 999'999'999) / 1'000'000'000);
  if (!spec.command.empty()) config.entrypoint = spec.command;
  if (!spec.args.empty()) config.cmd = spec.args;
  config.labels = spec.labels;
  config.labels[kTaskLabel] = t.meta.id;
  config.labels[kServiceLabel] = t.service_id;
  config.labels["com.docker.swarm.task"] = "";
  config.labels["com.docker.swarm.task.name"] = out.name;
  config.labels["com.docker.swarm.node.id"] = node_id;
  config.labels["com.docker.swarm.service.name"] = t.service_name;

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
  set_limits(t.spec, host);
  for (const auto& n : t.spec.networks)
    if (is_predefined_network(n.target)) host.network_mode = n.target;
  if (t.spec.log_driver) host.log_config = {t.spec.log_driver->name, t.spec.log_driver->options};
  return out;
}

}  // namespace

TaskContainer container_of(const ClusterTask& t, const std::string& node_id, const NodeDescription& node) {
  TaskContainer out = plain_container(t, node_id);
  each_template(out, [&](std::string& text) {
    // What earlier releases took for text stays text.
    if (auto filled = fill_template(text, {t, node_id, node})) text = std::move(*filled);
  });
  return out;
}

static Result<> check_templates(TaskContainer container, const TemplateScope& scope) {
  Result<> outcome;
  each_template(container, [&](std::string& text) {
    if (auto filled = fill_template(text, scope); !filled && outcome)
      outcome = fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + filled.error().message);
  });
  return outcome;
}

ClusterTask sample_task(const ServiceSpec& spec) {
  ClusterTask t;
  t.meta.id = t.service_id = std::string(25, 'x');
  t.service_name = spec.name;
  t.service_labels = spec.labels;
  t.slot = 1;
  t.spec = spec.task;
  return t;
}

Result<> check_runnable(const ServiceSpec& spec) {
  const ClusterTask sample = sample_task(spec);
  NodeDescription node;
  node.hostname = "node";
  TRYV(check_templates(plain_container(sample, ""), {sample, sample.meta.id, node}));
  const TaskContainer container = container_of(sample, sample.meta.id, node);
  HostLimits any_machine;
  any_machine.apparmor = any_machine.recursive_read_only = true;
  TRYV(validate(container.config, container.host, any_machine));
  for (const auto& mount : container.host.mounts) {
    TRYV(check_mount(mount));
    if (mount.type == "volume" && !mount.driver_name.empty() && mount.driver_name != "local")
      return fail(Code::kUnsupported,
                  "volume driver " + mount.driver_name +
                      " is not supported yet: use the local driver, which can also mount NFS and CIFS");
  }
  return {};
}

}  // namespace panal
