#include "swarm/volumes/declared_options.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/options.h"

namespace panal {

const Mount* find_describing_mount(const Store& store, const ServiceSpec& spec, const std::string& name) {
  const Mount* found = nullptr;
  for (const Mount& mount : spec.task.container.mounts)
    if (mount.source == name && is_cluster_mount(store, mount) && (!found || found->driver_options.empty()))
      found = &mount;
  return found;
}

// A mount with neither a driver nor options declares nothing, like that of a stack's external volume.
static std::optional<Labels> declared_options(const Store& store, const ServiceSpec* spec,
                                              const ClusterVolume& volume) {
  const Mount* mount = spec ? find_describing_mount(store, *spec, volume.name) : nullptr;
  if (!mount || (mount->driver_name.empty() && mount->driver_options.empty())) return std::nullopt;
  return mount->driver_options;
}

static auto find_replaced_options(ClusterVolume& volume, const std::string& service,
                                  const std::optional<Labels>& declared) {
  return std::ranges::find_if(volume.replaced_options, [&](const ReplacedVolumeOptions& replaced) {
    return declared ? replaced.service.empty() && replaced.declared == *declared
                    : replaced.service == service;
  });
}

static std::optional<Labels> take_replaced_options(ClusterVolume& volume, const std::string& service,
                                                   const std::optional<Labels>& declared) {
  const auto found = find_replaced_options(volume, service, declared);
  if (found == volume.replaced_options.end()) return std::nullopt;
  Labels actual = std::move(found->actual);
  volume.replaced_options.erase(found);
  return actual;
}

// Of several services that leave the same declaration, only the first sees the options that belong to it.
static void save_replaced_options(ClusterVolume& volume, const std::string& service,
                                  const std::optional<Labels>& declared) {
  std::vector<ReplacedVolumeOptions>& saved = volume.replaced_options;
  if (find_replaced_options(volume, service, declared) != saved.end()) return;
  saved.push_back({declared ? "" : service, declared.value_or(Labels{}), volume.driver_options});
  if (saved.size() > kMaxRevisions) saved.erase(saved.begin());
}

Result<> apply_declared_options(const Store& store, const ServiceSpec* before, const ServiceSpec& after,
                                ClusterVolume& volume) {
  const auto from = declared_options(store, before, volume), to = declared_options(store, &after, volume);
  if (!to || *to == from.value_or(Labels{})) return {};
  take_replaced_options(volume, after.name, to);
  const bool changes_options = *to != volume.driver_options;
  if (!from || changes_options) take_replaced_options(volume, after.name, from);

  // A mount that catches up with `volume create` changes nothing, and neither may its rollback.
  const auto declares_same = [&](const Service* other) {
    return declared_options(store, &other->spec, volume) == to;
  };
  if (changes_options || (from && std::ranges::none_of(services_mounting(store, volume.name), declares_same)))
    save_replaced_options(volume, after.name, from);
  return set_volume_options(volume, *to);
}

// Releases before 0.12.0 saved no options, and left those of a spec that they rolled back.
static bool has_options_of_undone_spec(const Store& store, const std::string& stack,
                                       const ClusterVolume& volume) {
  const auto history = store.stacks.find(stack);
  if (history == store.stacks.end() || !volume.replaced_options.empty()) return false;
  return std::ranges::any_of(history->second.specs, [&](const RecordedSpec& recorded) {
    const Revision* next =
        recorded.last_revision == 0 ? nullptr : history->second.find(recorded.last_revision + 1);
    return next &&
           (next->cause == RevisionCause::kRollback || next->cause == RevisionCause::kServiceRollback) &&
           declared_options(store, &recorded.spec, volume) == volume.driver_options;
  });
}

void repair_declared_options(const Store& store, const ServiceSpec& spec, ClusterVolume& volume) {
  const auto declared = declared_options(store, &spec, volume);
  if (!declared || *declared == volume.driver_options) return;
  Labels options = *declared;
  if (!has_options_of_undone_spec(store, stack_of(spec.labels), volume)) {
    for (const auto& [key, value] : volume.driver_options) options[key] = value;
    if (const auto parsed = parse_volume_options(*declared); parsed && declared->contains("replicas"))
      options["replicas"] = std::to_string(std::max(parsed->replicas, volume.options.replicas));
  }
  // The volume stays as it is if the two sets contradict each other.
  (void)set_volume_options(volume, options);
}

std::vector<const ClusterVolume*> volumes_in_rollback(const Store& store, SpecRollback rollback) {
  std::vector<const ClusterVolume*> volumes;
  for (const ServiceSpec* spec : {rollback.from, rollback.to}) {
    if (!spec) continue;
    for (const std::string& name : cluster_volume_names(store, spec->task))
      if (const ClusterVolume* volume = store.volume_by_name(name);
          volume && std::ranges::count(volumes, volume) == 0)
        volumes.push_back(volume);
  }
  return volumes;
}

void restore_declared_options(const Store& store, SpecRollback rollback, ClusterVolume& volume) {
  const auto from = declared_options(store, rollback.from, volume),
             to = declared_options(store, rollback.to, volume);
  if (from == to) return;
  const std::string& service = (rollback.from ? rollback.from : rollback.to)->name;
  std::optional<Labels> options = take_replaced_options(volume, service, to);
  // Another service with the same declaration may have been rolled back first.
  const bool is_restored = find_replaced_options(volume, service, from) != volume.replaced_options.end();
  if (!options && !is_restored && from == volume.driver_options) options = to;
  if (!options) return;
  // A schedule that the undone spec does not declare was added with `volume create`.
  for (const char* key : {"keep", "backup"})
    if (volume.driver_options.contains(key) && !(from && from->contains(key)))
      options->emplace(key, volume.driver_options.at(key));
  // So was a value that differs from the declared one.
  for (const char* key : {"replicas", "size"})
    if (from && volume.driver_options.contains(key) &&
        (!from->contains(key) || from->at(key) != volume.driver_options.at(key)))
      (*options)[key] = volume.driver_options.at(key);
  save_replaced_options(volume, service, from);
  (void)set_volume_options(volume, *options);  // They were validated when they were stored.
}

static bool is_being_deployed(const Store& store, const Service& service) {
  if (has_unfinished_update(service)) return true;
  const auto history = store.stacks.find(stack_of(service.spec.labels));
  if (history == store.stacks.end() || history->second.deployments.empty()) return false;
  const StackDeployment& last = history->second.deployments.back();
  // What a failed deployment has left in place awaits a rollback or a correction.
  const bool has_failed =
      last.result == DeploymentResult::kFailed || last.result == DeploymentResult::kRestored;
  const bool awaits_decision = has_failed && last.state != DeploymentState::kRolledBack &&
                               last.acknowledgment != Acknowledgment::kDismissed &&
                               history->second.is_latest_deployment(last);
  return last.is_active() || (last.is_awaited() && (last.is_open() || awaits_decision));
}

static void raise_retention_counts(std::vector<RetentionRule>& rules,
                                   const std::vector<RetentionRule>& floors) {
  for (RetentionRule& rule : rules)
    if (const auto floor = std::ranges::find(floors, rule.name, &RetentionRule::name); floor != floors.end())
      rule.count = std::max(rule.count, floor->count);
}

bool may_restore_options(const Store& store, const ClusterVolume& volume) {
  return !volume.replaced_options.empty() &&
         std::ranges::any_of(services_mounting(store, volume.name),
                             [&store](const Service* service) { return is_being_deployed(store, *service); });
}

VolumeOptions effective_volume_options(const Store& store, const ClusterVolume& volume) {
  VolumeOptions options = volume.options;
  if (!may_restore_options(store, volume)) return options;
  for (const ReplacedVolumeOptions& replaced : volume.replaced_options)
    if (const auto earlier = parse_volume_options(replaced.actual)) {
      raise_retention_counts(options.keep, earlier->keep);
      raise_retention_counts(options.backup_keep, earlier->backup_keep);
    }
  return options;
}

}  // namespace panal
