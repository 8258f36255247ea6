#include "swarm/spec/local_volumes.h"

#include <algorithm>

#include "swarm/spec/feature_gates.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/task_template.h"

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

Result<> check_volume_affinity(const Store& store, const Labels& labels) {
  if (!labels.contains(kVolumeAffinityLabel)) return {};
  const auto affinity = affinity_in(labels);
  if (!affinity)
    return fail(Code::kInvalid, std::string("label ") + kVolumeAffinityLabel + ": invalid value \"" +
                                    labels.at(kVolumeAffinityLabel) +
                                    "\": expected preferred, required or none");
  if (affinity != VolumeAffinity::kRequired) return {};
  return check_managers_support(store, kRequiredAffinityFeature, kRelease8);
}

bool uses_required_affinity(const Store& store) {
  return affinity_in(store.cluster.labels) == VolumeAffinity::kRequired ||
         std::ranges::any_of(
             store.indexes.services_by_label(kVolumeAffinityLabel), [&](const std::string& id) {
               return affinity_in(store.service(id)->spec.labels) == VolumeAffinity::kRequired;
             });
}

VolumeAffinity volume_affinity(const Store& store, const ServiceSpec& spec) {
  // An autoscaled service may get more replicas, whatever its spec says.
  if (spec.mode != ServiceMode::kReplicated || spec.replicas != 1 || spec.labels.contains(kAutoscaleLabel))
    return VolumeAffinity::kNone;
  return affinity_in(spec.labels)
      .value_or(affinity_in(store.cluster.labels).value_or(VolumeAffinity::kPreferred));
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
    const bool is_local = mount.driver_name.empty() || mount.driver_name == "local";
    // With `device`, the data is elsewhere, for example on an NFS server.
    if (mount.type != "volume" || !is_local || mount.driver_options.contains("device")) continue;
    const std::string name = stable_name(mount.source, task).value_or("");
    // A mount without a driver also refers to an existing cluster volume.
    if (name.empty() || store.volume_by_name(name)) continue;
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  return names;
}

}  // namespace panal
