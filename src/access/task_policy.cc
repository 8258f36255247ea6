#include "access/task_policy.h"

#include <fmt/core.h>

#include <algorithm>

#include "access/bind_policy.h"
#include "access/denials.h"
#include "access/field_table.h"
#include "access/object_policy.h"
#include "access/volume_names.h"
#include "base/path.h"
#include "base/text.h"
#include "container/oci_spec.h"
#include "model/cluster_json.h"
#include "store/rules.h"

namespace panal::access {

// These affect only the container's own network or IPC namespace, and allocate no memory of the host.
static constexpr std::string_view kSafeSysctls[] = {
    "kernel.shm_rmid_forced",        "net.core.somaxconn",
    "net.ipv4.ip_local_port_range",  "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",     "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",  "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",   "net.ipv4.tcp_syncookies",
    "net.ipv6.conf.all.disable_ipv6"};
static constexpr std::string_view kSafeUlimits[] = {"nofile", "nproc", "stack"};
// The other drivers connect from the host, or write to its journal.
static constexpr std::string_view kLocalLogDrivers[] = {"json-file", "local", "none"};
// These name no address or file, whichever driver receives them.
static constexpr std::string_view kSafeLogOptions[] = {"max-size", "max-file", "compress", "mode",
                                                       "max-buffer-size"};

static bool is_listed(std::span<const std::string_view> list, std::string_view value) {
  return std::ranges::count(list, value) > 0;
}

static Result<> check_kernel_options(const Rights& rights, const ContainerSpec& container) {
  Denials denials;
  for (const std::string& name : container.cap_add)
    if (!is_default_capability(name))
      denials.add(rights.deny_without_admin("the capability " + name + " in cap_add"));
  for (const auto& [key, value] : container.sysctls)
    if (!is_listed(kSafeSysctls, key)) denials.add(rights.deny_without_admin("the sysctl " + key));
  for (const Ulimit& limit : container.ulimits)
    if (!is_listed(kSafeUlimits, limit.name) && (limit.soft != 0 || limit.hard != 0))
      denials.add(rights.deny_without_admin("the ulimit " + limit.name));
  if (container.oom_score_adj < 0) denials.add(rights.deny_without_admin("a negative oom_score_adj"));
  for (const std::string& mode : {container.privileges.seccomp.mode, container.privileges.apparmor.mode})
    if (!mode.empty() && mode != "default")
      denials.add(rights.deny_without_admin("the seccomp or AppArmor mode " + mode + " in security_opt"));
  return denials.result();
}

static Result<> check_logging(const Rights& rights, const std::optional<LogDriver>& driver) {
  if (!driver || driver == rights.store().cluster.log_driver || is_listed(kLocalLogDrivers, driver->name))
    return {};
  if (!driver->name.empty()) return rights.deny_without_admin("the log driver " + driver->name);
  // Without a name, the options go to the node's default driver, which may be any.
  Denials denials;
  for (const auto& [key, value] : driver->options)
    if (!is_listed(kSafeLogOptions, key))
      denials.add(rights.deny("the log option " + key + " needs a driver, such as json-file"));
  return denials.result();
}

// The runtime reads some of the kernel's files through the container's mounts.
static Result<> check_target(const Rights& rights, const std::string& target) {
  const std::string path = clean_absolute_path(target);
  const bool is_special =
      is_within(path, "/proc") || is_within(path, "/sys") || (is_within(path, "/dev") && path != "/dev/shm");
  return is_special || target.contains("{{") ? rights.deny_without_admin("the mount target " + target)
                                             : Result<>{};
}

static Result<> check_mount_on_host(const Rights& rights, const Mount& mount) {
  Denials denials;
  denials.add(check_target(rights, mount.target));
  if (mount.type == "bind") {
    if (const auto granted = check_bind(rights, mount); !granted) denials.add(fail(granted.error()));
  } else if (mount.type == "volume") {
    // The labels of another stack's mount are no access to the host.
    denials.add(check_volume_options(rights, {mount.source, mount.driver_name, mount.driver_options, {}}));
  } else if (mount.type != "tmpfs" && mount.type != "image") {
    denials.add(rights.deny_without_admin("the mount type " + mount.type));
  }
  for (const std::vector<std::string>& option : mount.tmpfs_options)
    if (option.size() != 1 || (option[0] != "exec" && option[0] != "noexec"))
      denials.add(rights.deny_without_admin("the tmpfs option " + join(option, "=")));
  return denials.result();
}

Result<> check_host_access(const Rights& rights, const ServiceSpec& spec) {
  Denials denials;
  const TaskSpec& task = spec.task;
  denials.add(check_fields(rights, "Service", to_json(spec)));
  if (!task.runtime.empty() && task.runtime != "container")
    denials.add(rights.deny_without_admin("the runtime " + task.runtime));
  denials.add(check_kernel_options(rights, task.container));
  denials.add(check_logging(rights, task.log_driver));
  for (const Mount& mount : task.container.mounts) denials.add(check_mount_on_host(rights, mount));
  for (const NetworkAttachment& network : task.networks)
    if (network.target == "host" || network.target == "bridge")
      denials.add(rights.deny_without_admin("the network " + network.target));
  return denials.result();
}

// ---- The objects of the swarm

// The error for an object of another stack is the same as for one that does not exist.
static Result<> check_files(const Rights& rights, const ContainerSpec& container) {
  Denials denials;
  for (const Kind kind : {Kind::kSecret, Kind::kConfig}) {
    const auto& objects = kind == Kind::kSecret ? rights.store().secrets : rights.store().configs;
    for (const NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs) {
      const auto object = objects.find(reference.id);
      if (object == objects.end() || !rights.sees(kind, object->second))
        denials.add(
            rights.deny_without_admin(fmt::format("the stack has no {} {}", name_of(kind), reference.name)));
      const bool is_relative = kind == Kind::kSecret && !reference.file_name.starts_with('/');
      denials.add(check_target(rights, (is_relative ? "/run/secrets/" : "") + reference.file_name));
    }
  }
  return denials.result();
}

static Result<> check_networks(const Rights& rights, const TaskSpec& task) {
  Denials denials;
  for (const NetworkAttachment& attachment : task.networks) {
    if (is_predefined_network(attachment.target)) continue;  // See check_host_access().
    const ClusterNetwork* found = find_network(rights.store(), attachment.target);
    const Network* network = found ? &found->network : nullptr;
    if (network && rights.grants().networks.contains(network->name)) continue;
    if (network && spans_nodes(*found) && rights.sees(network->labels, network->name)) continue;
    // A prefix of an ID must not reveal the name of another stack's network.
    const bool is_known =
        found && (found->meta.id == attachment.target || rights.sees(network->labels, network->name));
    const std::string& name = is_known ? network->name : attachment.target;
    denials.add(rights.deny("the stack has no overlay network " + name, "network", name));
  }
  // After a denial, this flag would reveal whether that network exists.
  if (denials.empty() && task.joins_http_network && !rights.grants().networks.contains(kHttpIngressNetwork))
    denials.add(rights.deny("a service with routes but no overlay network joins one that all stacks share",
                            "network", kHttpIngressNetwork));
  return denials.result();
}

// Returns the specs from before the user's rollback, while that is in progress. It was authorized as a whole,
// and may remove a service before it writes the one that takes over its volume.
static std::map<std::string, const RecordedSpec*> specs_before_rollback(const Rights& rights,
                                                                        const std::string& stack) {
  const auto history = rights.store().stacks.find(stack);
  const StackDeployment* active =
      history == rights.store().stacks.end() ? nullptr : history->second.active_deployment();
  if (!active || !active->plan.restored_revision || active->user != rights.user().name) return {};
  return history->second.specs_of(active->base_revision);
}

// Whether an admin has given the stack a volume with a name of its own.
static bool is_declared_by_stack(const Rights& rights, const Mount& mount) {
  const std::string stack = stack_of(mount.volume_labels);
  if (!rights.owns(stack)) return false;
  const auto declares_it = [&](const ServiceSpec& spec) {
    return stack_of(spec.labels) == stack &&
           std::ranges::any_of(spec.task.container.mounts, [&](const Mount& other) {
             return other.source == mount.source && stack_of(other.volume_labels) == stack;
           });
  };
  for (const std::string& id : rights.store().indexes.services_by_volume(mount.source))
    if (declares_it(rights.store().service(id)->spec)) return true;
  return std::ranges::any_of(specs_before_rollback(rights, stack),
                             [&](const auto& entry) { return declares_it(entry.second->spec); });
}

// Returns the stack that must own the volume.
static Result<std::string> check_named_volume(const Rights& rights, const Mount& mount) {
  // A slot is a number, so it cannot change the prefix of a name.
  const bool has_slot = mount.source.ends_with(kSlotTemplate);
  std::string name = mount.source;
  if (has_slot) name.replace(name.size() - kSlotTemplate.size(), kSlotTemplate.size(), "1");
  if (name.contains("{{"))
    return rights.deny_without_admin("a template other than a final {{.Task.Slot}} in the volume " +
                                     mount.source);

  for (const auto& [id, volume] : rights.store().volumes) {
    if (volume.is_removed || !names_volume(rights.store(), volume.name, mount.source)) continue;
    std::string stack = rights.stack_of_object(volume.labels, volume.name);
    if (!rights.owns(stack)) return rights.deny_without_admin("the stack has no volume " + volume.name);
    if (!has_slot) return stack;
  }
  if (is_declared_by_stack(rights, mount)) return stack_of(mount.volume_labels);
  TRYV(check_new_name(rights, "volume", name, mount.volume_labels));
  return rights.stack_of_name(name);
}

Result<MountConfinement> check_task(const Rights& rights, const ServiceSpec& spec) {
  Denials denials;
  denials.add(check_host_access(rights, spec));
  denials.add(check_files(rights, spec.task.container));
  denials.add(check_networks(rights, spec.task));
  MountConfinement confinement;
  const auto confine = [&](const Mount& mount, const Result<std::string>& limit) {
    if (limit)
      confinement.by_target[mount.target] = *limit;
    else
      denials.add(fail(limit.error()));
  };
  std::set<std::string> targets;
  for (const Mount& mount : spec.task.container.mounts) {
    if (!targets.insert(mount.target).second)
      denials.add(fail(Code::kInvalid, "Duplicate mount point: " + mount.target));
    if (mount.type == "bind") {
      confine(mount, check_bind(rights, mount));
    } else if (mount.type == "volume") {
      denials.add(check_volume_options(
          rights, {mount.source, mount.driver_name, mount.driver_options, mount.volume_labels}));
      if (mount.source.empty()) continue;
      confine(mount, check_named_volume(rights, mount));
    }
  }
  TRYV(denials.result());
  return confinement;
}

}  // namespace panal::access
