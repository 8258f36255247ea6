#include "swarm/spec/rehearsal.h"

#include "model/backups.h"
#include "network/parent_options.h"
#include "swarm/spec/policies.h"

namespace panal {

std::string bound_directory(const Labels& options) { return BackupItem{.options = options}.host_path(); }

bool is_shared_storage(const std::string& driver, const Labels& options, bool is_read_only) {
  if (driver == kClusterVolumeDriver) return false;
  if (!driver.empty() && driver != "local") return true;
  const auto type = options.find("type");
  const bool is_tmpfs = type != options.end() && type->second == "tmpfs";
  return !is_read_only && options.contains("device") && !is_tmpfs && bound_directory(options).empty();
}

bool is_physical_network(const Network& network) {
  return uses_parent_interface(network.driver) || (network.interface_preexists && network.name != "bridge");
}

bool is_remote_log_driver(const std::string& name) {
  return name == "fluentd" || name == "gelf" || name == "syslog";
}

std::string find_rehearsal_conflict(const Store& store, const ClusterTask& task) {
  // A restored swarm repeats a job's last run unless that has succeeded, and a global job's in any case.
  if (task.belongs_to_job && task.service_labels.contains(kScheduleLabel)) return "it is a scheduled job";
  for (const Mount& mount : task.spec.container.mounts)
    if (mount.type == "volume" && is_shared_storage(mount.driver_name, mount.driver_options, mount.read_only))
      return "it would share the volume at " + mount.target + " with the original";
  for (const NetworkAttachment& attachment : task.spec.networks)
    if (const ClusterNetwork* found = store.network(attachment.target);
        found && is_physical_network(found->network))
      return "it would share the network " + found->network.name + " with the original";
  return {};
}

}  // namespace panal
