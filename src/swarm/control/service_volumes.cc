#include "swarm/control/service_volumes.h"

#include <fmt/format.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/control/volumes.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/label_scope.h"
#include "swarm/spec/policies.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/options.h"

namespace panal::control {

using DriverOptions = std::map<std::string, std::string>;

// Returns why the service could run two tasks at once, or an empty string.
static std::string explain_several_tasks(const ServiceSpec& spec) {
  if (spec.mode == ServiceMode::kGlobal || spec.mode == ServiceMode::kGlobalJob) return "it is global";
  if (spec.mode == ServiceMode::kReplicatedJob && spec.max_concurrent > 1)
    return fmt::format("it runs {} tasks at once", spec.max_concurrent);
  if (spec.mode == ServiceMode::kReplicated && spec.replicas > 1)
    return fmt::format("it has {} replicas", spec.replicas);
  if (spec.labels.contains(kAutoscaleLabel)) return "it is autoscaled";
  if (spec.update && spec.update->order == UpdateOrder::kStartFirst) return "its update order is start-first";
  if (spec.rollback && spec.rollback->order == UpdateOrder::kStartFirst)
    return "its rollback order is start-first";
  return {};
}

static Result<> check_single_task(const ServiceSpec& spec, const std::string& volume) {
  const std::string reason = explain_several_tasks(spec);
  if (reason.empty()) return {};
  return invalid_argument(fmt::format(
      "service {} cannot use the cluster volume {}, because {}: such a service runs only one task at a time",
      spec.name, volume, reason));
}

Result<> check_new_options(const ClusterVolume& volume, const ClusterVolume* current) {
  const VolumeOptions& options = volume.options;
  const VolumeOptions before = current ? current->options : VolumeOptions{};
  if (const auto checked = check_retention(options); !checked && options.keep != before.keep)
    return fail(wrap("volume " + volume.name, checked.error()));
  return {};
}

Result<> check_is_not_removed(const Store& store, const std::string& name) {
  const ClusterVolume* volume = store.volume_by_name(name);
  if (!volume || !volume->removal) return {};
  return fail(Code::kConflict,
              "volume " + name + " was removed: to use it, run: panal volume undelete " + name);
}

// Validates one mount with regard to cluster volumes. Any other mount passes unless it uses the name of one.
static Result<> check_mount(const Store& store, const ServiceSpec& spec, const Mount& mount) {
  if (mount.type != "volume") return {};
  TRYV(check_is_not_removed(store, mount.source));
  // Another driver may not use the name of a cluster volume, whether it exists or this spec creates it.
  if (!is_cluster_mount(store, mount)) {
    if (!store.volume_by_name(mount.source) && !mounts_volume(store, spec.task, mount.source)) return {};
    return invalid_argument("volume " + mount.source +
                            " is a cluster volume: mount it with the driver panal");
  }
  if (mount.source.empty()) return invalid_argument("a volume with the driver panal must have a name");
  if (const auto volume = make_volume(mount.source, {}, mount.driver_options); !volume)
    return invalid_argument(volume.error().message);
  for (const Mount& other : spec.task.container.mounts)
    if (other.type == "volume" && other.source == mount.source && !other.driver_options.empty() &&
        !mount.driver_options.empty() && other.driver_options != mount.driver_options)
      return invalid_argument("volume " + mount.source + " is mounted twice with different options");
  return check_single_task(spec, mount.source);
}

Result<> check_service_volumes(const Store& store, const ServiceSpec& spec) {
  for (const Mount& mount : spec.task.container.mounts) TRYV(check_mount(store, spec, mount));
  return {};
}

Result<> check_name_is_unused(const Store& store, const std::string& name) {
  for (const auto& id : store.indexes.services_by_volume(name))
    if (const Service& service = *store.service(id); !mounts_volume(store, service.spec.task, name))
      return fail(
          Code::kConflict,
          fmt::format("service {} already uses a volume named {} that is not a cluster volume: to convert "
                      "a local volume with its data, run: panal volume adopt {}",
                      service.spec.name, name, name));
  return {};
}

// Returns the node that has this service's data in the local volume `name`. The node of a running task comes
// first, because a service without volume affinity has no LocalVolumeUse record.
static std::optional<VolumeLocation> find_own_data(const Store& store, const Service& service,
                                                   const std::string& name) {
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    if (const Node* node = store.node(task.node_id); node && should_run(task) && is_placed(task))
      return VolumeLocation{name, display_name(*node), service.spec.name, node};
  }
  const auto location = find_local_volume(store, name, service.spec.name);
  return location && location->service == service.spec.name ? location : std::nullopt;
}

const Node* find_adoption_node(const Store& store, const std::string& name) {
  for (const auto& id : store.indexes.services_by_volume(name))
    if (const auto location = find_own_data(store, *store.service(id), name); location && location->node)
      return location->node;
  // The empty service name finds the last use by any service, including a removed one.
  const auto location = find_local_volume(store, name, "");
  return location ? location->node : nullptr;
}

// Fails if the services that mount the local volume have their data on different nodes. After an adoption,
// they would all use one node's data and lose the rest.
static Result<> check_data_is_shared(const Store& store, const std::string& name) {
  std::optional<VolumeLocation> first;
  for (const auto& id : store.indexes.services_by_volume(name)) {
    const auto location = find_own_data(store, *store.service(id), name);
    if (!first) first = location;
    if (!first || !location || (location->node == first->node && location->hostname == first->hostname))
      continue;
    return fail(Code::kConflict,
                fmt::format("service {} has its volume {} on {}, but service {} has another one on {}: a "
                            "cluster volume would replace both, so remove it from one service first",
                            first->service, name, first->hostname, location->service, location->hostname));
  }
  return {};
}

Result<> check_services_can_adopt(const Store& store, const std::string& name) {
  for (const auto& id : store.indexes.services_by_volume(name)) {
    const ServiceSpec& spec = store.service(id)->spec;
    TRYV(check_single_task(spec, name));
    for (const Mount& mount : spec.task.container.mounts)
      // After the adoption, a mount that names another driver would not use the cluster volume, and the
      // options of a mount without a driver would be read as those of the panal driver.
      if (mount.type == "volume" && mount.source == name && mount.driver_name != kClusterVolumeDriver &&
          (!mount.driver_name.empty() || !mount.driver_options.empty()))
        return fail(Code::kConflict, fmt::format("service {} mounts volume {} with a driver or with options: "
                                                 "remove them from the service first",
                                                 spec.name, name));
  }
  return check_data_is_shared(store, name);
}

static Result<> add_changed_volume(const Store& store, ClusterVolume volume, Command& command) {
  const ClusterVolume* stored = store.volume(volume.meta.id);
  if (volume == *stored) return {};
  TRYV(check_new_options(volume, stored));
  command.put(Kind::kVolume, std::move(volume), stored->meta.version);
  return {};
}

Result<> add_volume_rollbacks(const Store& store, const std::vector<SpecRollback>& rollbacks,
                              Command& command) {
  std::map<std::string, ClusterVolume> volumes;
  for (const SpecRollback& rollback : rollbacks)
    for (const ClusterVolume* stored : volumes_in_rollback(store, rollback))
      restore_declared_options(store, rollback, volumes.try_emplace(stored->name, *stored).first->second);
  for (auto& [name, volume] : volumes) TRYV(add_changed_volume(store, std::move(volume), command));
  return {};
}

Result<> add_volume_changes(const Context& context, const ServiceSpec& spec, const Service* current,
                            SpecOrigin origin, Command& command) {
  const ServiceSpec* before = current ? &current->spec : nullptr;
  const Store& store = context.store;
  for (const std::string& name : cluster_volume_names(store, spec.task)) {
    const Mount& mount = *find_describing_mount(store, spec, name);
    const ClusterVolume* stored = store.volume_by_name(name);
    if (!stored) {
      TRYV(check_name_is_unused(store, name));
      TRY(ClusterVolume volume, make_volume(name, mount.volume_labels, mount.driver_options));
      TRYV(check_new_options(volume, /*current=*/nullptr));
      volume.meta.id = context.entropy.swarm_id();
      // The base version 0 requires that the volume does not exist yet.
      command.put(Kind::kVolume, std::move(volume), 0);
      continue;
    }
    if (origin == SpecOrigin::kRollback) continue;
    ClusterVolume volume = *stored;
    TRYV(apply_declared_options(store, before, spec, volume));
    if (origin == SpecOrigin::kDeployment) repair_declared_options(store, spec, volume);
    TRYV(add_changed_volume(store, std::move(volume), command));
  }
  if (origin != SpecOrigin::kRollback) return {};
  return add_volume_rollbacks(store, {SpecRollback{before, &spec}}, command);
}

// Returns the options of the mount, or else those of the existing volume. Invalid ones are rejected
// elsewhere.
static VolumeOptions options_after_deployment(const Store& store, const ServiceSpec& spec,
                                              const std::string& name) {
  const DriverOptions& options = find_describing_mount(store, spec, name)->driver_options;
  const ClusterVolume* stored = store.volume_by_name(name);
  return parse_volume_options(options.empty() && stored ? stored->driver_options : options)
      .value_or(VolumeOptions{});
}

std::string replica_warning(const Store& store, const ServiceSpec& spec) {
  const auto names = cluster_volume_names(store, spec.task);
  for (const std::string& name : names)
    if (!store.volume_by_name(name) && !find_removed_volumes(store, name).empty())
      return fmt::format(
          "volume {} starts empty: \"panal volume removed\" lists an earlier one that can be undeleted",
          name);
  for (const std::string& name : names) {
    const VolumeOptions options = options_after_deployment(store, spec, name);
    if (std::string text = describe_group_mismatch(
            names.front(), options_after_deployment(store, spec, names.front()), name, options);
        !text.empty())
      return text;
    size_t eligible = 0, labelled = 0, others = 0;
    for (const auto& [id, node] : store.nodes) {
      if (node.spec.availability != Availability::kActive) continue;
      ++(satisfies_placement(spec.task, node) ? eligible : accepts_replica(node, name) ? labelled : others);
    }
    // One of the eligible nodes is the primary, which does not count as a replica.
    if (eligible == 0 || eligible + labelled > options.replicas) continue;
    return fmt::format("volume {} will have {} of {} replicas, because too few nodes can run service {}{}",
                       name, eligible + labelled - 1, options.replicas, spec.name,
                       others == 0
                           ? ""
                           : fmt::format(": to keep a replica on another node, give it the label {}={}",
                                         kVolumeReplicasLabel, name));
  }
  return {};
}

}  // namespace panal::control
