#include "swarm/spec/local_volumes.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/task_template.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// Returns nullopt if the label is missing or invalid. Older releases stored any value.
static std::optional<VolumeAffinity> affinity_in(const Labels& labels) {
  const auto label = labels.find(kVolumeAffinityLabel);
  if (label == labels.end()) return std::nullopt;
  if (label->second == "preferred") return VolumeAffinity::kPreferred;
  if (label->second == "required") return VolumeAffinity::kRequired;
  if (label->second == "none") return VolumeAffinity::kNone;
  return std::nullopt;
}

Result<> check_volume_affinity(const Labels& labels) {
  if (!labels.contains(kVolumeAffinityLabel) || affinity_in(labels)) return {};
  return fail(Code::kInvalid, std::string("label ") + kVolumeAffinityLabel + ": invalid value \"" +
                                  labels.at(kVolumeAffinityLabel) +
                                  "\": expected preferred, required or none");
}

VolumeAffinity labelled_volume_affinity(const Store& store, const ServiceSpec& spec) {
  return affinity_in(spec.labels)
      .value_or(affinity_in(store.cluster.labels).value_or(VolumeAffinity::kDefault));
}

VolumeAffinity volume_affinity(const Store& store, const ServiceSpec& spec) {
  if (spec.mode == ServiceMode::kReplicatedJob && (spec.max_concurrent == 1 || spec.total_completions == 1))
    return labelled_volume_affinity(store, spec);
  // An autoscaled service may get more replicas, whatever its spec says.
  if (spec.mode != ServiceMode::kReplicated || spec.replicas != 1 || spec.labels.contains(kAutoscaleLabel))
    return VolumeAffinity::kNone;
  return labelled_volume_affinity(store, spec);
}

bool cares_about_volumes(const Store& store, const ServiceSpec& spec) {
  const bool is_scaled_to_zero = spec.mode == ServiceMode::kReplicated && spec.replicas == 0;
  return !is_scaled_to_zero && labelled_volume_affinity(store, spec) != VolumeAffinity::kNone;
}

bool is_local_volume_mount(const Mount& mount) {
  const bool is_local = mount.driver_name.empty() || mount.driver_name == "local";
  // With `device`, the data is elsewhere, for example on an NFS server.
  return mount.type == "volume" && is_local && !mount.driver_options.contains("device");
}

// Expands the template in a volume's name. Returns nullopt if the name depends on the task's ID or on its
// node, which shows in two expansions with different placeholders.
static std::optional<std::string> stable_name(const std::string& source, const ClusterTask& task) {
  if (!source.contains("{{")) return source;
  const auto expand_as = [&](const std::string& placeholder) {
    ClusterTask sample = task;
    sample.meta.id = placeholder;
    const NodeDescription node{.hostname = placeholder, .architecture = placeholder};
    return expand_template(source, {sample, placeholder, node});
  };
  const auto first = expand_as("a"), second = expand_as("b");
  if (!first || !second || *first != *second) return std::nullopt;
  return *first;
}

std::vector<std::string> local_volume_names(const Store& store, const ClusterTask& task) {
  std::vector<std::string> names;
  for (const Mount& mount : task.spec.container.mounts) {
    if (!is_local_volume_mount(mount)) continue;
    const std::string name = stable_name(mount.source, task).value_or("");
    // A mount without a driver also refers to an existing cluster volume.
    if (name.empty() || store.volume_by_name(name)) continue;
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  return names;
}

std::string bound_data_path(const Mount& mount) {
  std::string source = mount.type == "bind" ? mount.source : "";
  // The driver `local` makes a bind mount of a device with the option `bind`.
  const auto& options = mount.driver_options;
  if (mount.type == "volume" && options.contains("device") && options.contains("o"))
    for (const std::string& option : split(options.at("o"), ','))
      if (option == "bind" || option == "rbind") source = options.at("device");
  if (mount.read_only || !source.starts_with('/')) return {};

  static constexpr const char* kSystemPaths[] = {"/dev", "/etc", "/lib/modules", "/proc",
                                                 "/run", "/sys", "/var/run"};
  const std::string path = clean_absolute_path(source);
  const auto contains_path = [&path](const char* directory) { return is_within(path, directory); };
  return path == "/" || std::ranges::any_of(kSystemPaths, contains_path) ? "" : path;
}

std::vector<std::string> bound_data_paths(const Store& store, const ClusterTask& task) {
  std::vector<std::string> paths;
  for (const Mount& mount : task.spec.container.mounts)
    if (const std::string path = stable_name(bound_data_path(mount), task).value_or("");
        !path.empty() && std::ranges::count(paths, path) == 0)
      paths.push_back(path);
  if (!paths.empty() && !cluster_volume_names(store, task.spec).empty()) paths.clear();
  return paths;
}

std::vector<std::string> local_data_names(const Store& store, const ClusterTask& task) {
  std::vector<std::string> names = local_volume_names(store, task);
  for (std::string& path : bound_data_paths(store, task)) names.push_back(std::move(path));
  return names;
}

std::string describe_local_data(const std::string& data_name) {
  return (is_bound_path(data_name) ? "bind mount " : "volume ") + data_name;
}

// Most FUSE file systems, and the directories that a VM shares with its host, belong to one machine.
bool is_network_file_system(std::string_view type) {
  static constexpr std::string_view kPrefixes[] = {
      "afs",        "beegfs", "ceph",      "cifs",   "fuse.ceph", "fuse.glusterfs", "fuse.juicefs",
      "fuse.sshfs", "gfs2",   "glusterfs", "lustre", "nfs",       "ocfs2",          "smb"};
  return std::ranges::any_of(kPrefixes, [type](std::string_view prefix) { return type.starts_with(prefix); });
}

static bool is_network_share(const std::map<std::string, std::string>& options) {
  static constexpr std::string_view kTypePrefixes[] = {"9p",        "ceph", "cifs", "davfs",  "fuse",
                                                       "glusterfs", "nfs",  "smb",  "lustre", "virtiofs"};
  const auto type = options.find("type");
  const auto is_type = [&type](std::string_view prefix) { return type->second.starts_with(prefix); };
  return type != options.end() && std::ranges::any_of(kTypePrefixes, is_type);
}

// Returns the name of the volume if two tasks of one slot on one node would share it, or an empty string.
static std::string name_within_slot(const std::string& source, const ServiceSpec& spec) {
  ClusterTask task = make_sample_task(spec);
  const NodeDescription node{.hostname = "NODE", .architecture = "ARCHITECTURE"};
  const auto first = expand_template(source, {task, "NODE", node});
  task.meta.id = "next";
  const auto second = expand_template(source, {task, "NODE", node});
  return first && second && *first == *second ? *first : "";
}

std::string start_first_warning(const Store& store, const ServiceSpec& spec,
                                const std::map<std::string, Volume>& own_volumes) {
  std::vector<std::string> flags, fields;
  if (spec.update && spec.update->order == UpdateOrder::kStartFirst) {
    flags.emplace_back("--update-order stop-first");
    fields.emplace_back("update_config");
  }
  if (spec.rollback && spec.rollback->order == UpdateOrder::kStartFirst) {
    flags.emplace_back("--rollback-order stop-first");
    fields.emplace_back("rollback_config");
  }
  if (flags.empty() || is_job(spec.mode) || labelled_volume_affinity(store, spec) == VolumeAffinity::kNone)
    return {};

  std::vector<std::string> names;
  for (const Mount& mount : spec.task.container.mounts) {
    if (mount.type != "volume" || mount.read_only) continue;
    const std::string name = name_within_slot(mount.source, spec);
    if (name.empty() || store.volume_by_name(name) || std::ranges::count(names, name) > 0) continue;
    const auto own = mount.driver_options.empty() ? own_volumes.find(name) : own_volumes.end();
    const bool is_known = own != own_volumes.end();
    const std::string& driver =
        is_known && mount.driver_name.empty() ? own->second.driver : mount.driver_name;
    if ((driver.empty() || driver == "local") &&
        !is_network_share(is_known ? own->second.options : mount.driver_options))
      names.push_back(name);
  }
  if (names.empty()) return {};
  return fmt::format(
      "service {} uses start-first, so its old and its new task both write to {} {} for a moment, which can "
      "corrupt a database: use {} (in a stack file, order: stop-first in {}), or mount it read-only",
      spec.name, names.size() == 1 ? "volume" : "volumes", join(names, ", "), join(flags, " "),
      join(fields, " and "));
}

}  // namespace panal
