#include "api/cluster/edited_volumes.h"

#include <fmt/core.h>

#include <algorithm>

#include "api/ui/node_query.h"
#include "base/text.h"
#include "image/registry_message.h"
#include "model/cluster_state.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"
#include "swarm/spec/volume_changes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

static constexpr size_t kMaxVolumeQueryNodes = 32;

static bool defines_volume(const Mount& mount) {
  return !mount.driver_options.empty() || (!mount.driver_name.empty() && mount.driver_name != "local");
}

// Returns the mounts whose volume may be outdated, by the volume's name. Only a task can expand templates, so
// `doctor` alone reports such mounts.
static std::map<std::string, Mount> find_defining_mounts(const Store& store, const ServiceSpec& spec,
                                                         const Service* current) {
  const auto has_template = [](const auto& option) { return option.second.contains("{{"); };
  std::map<std::string, Mount> mounts;
  for (const Mount& mount : spec.task.container.mounts) {
    if (mount.type != "volume" || mount.source.empty() || mount.source.contains("{{") ||
        is_cluster_mount(store, mount) || std::ranges::any_of(mount.driver_options, has_template))
      continue;
    const auto has_defined = [&mount](const Mount& old) {
      return old.source == mount.source && defines_volume(old);
    };
    if (defines_volume(mount) ||
        (current && std::ranges::any_of(current->spec.task.container.mounts, has_defined)))
      mounts.emplace(mount.source, mount);
  }
  return mounts;
}

// Returns the `local` volumes that the service starts to write to.
static std::set<std::string> find_added_writable_volumes(const Store& store, const ServiceSpec& spec,
                                                         const Service* current) {
  const auto writes_to = [](const ServiceSpec& writer, const std::string& name) {
    return std::ranges::any_of(writer.task.container.mounts,
                               [&](const Mount& mount) { return mount.source == name && !mount.read_only; });
  };
  std::set<std::string> names;
  if (labelled_volume_affinity(store, spec) == VolumeAffinity::kNone) return names;
  for (const std::string& name : local_volume_names(store, make_sample_task(spec)))
    if (writes_to(spec, name) && !(current && writes_to(current->spec, name))) names.insert(name);
  return names;
}

static std::map<std::string, NodeQuery> address_volume_query(const Store& store, const ServiceSpec& spec,
                                                             const Service* current, const NodeQuery& query) {
  std::map<std::string, NodeQuery> queries;
  const auto add = [&](const Node* node) {
    if (queries.size() < kMaxVolumeQueryNodes && node && node->state == NodeState::kReady &&
        satisfies_placement(spec.task, *node))
      queries.emplace(node->meta.id, query);
  };
  if (current)
    for (const std::string& id : store.indexes.tasks_by_service(current->meta.id))
      add(store.node(store.task(id)->node_id));
  for (const std::string& name : query.definitions)
    for (const std::string& id : store.indexes.nodes_by_local_volume(name)) add(store.node(id));
  for (const auto& [id, node] : store.nodes) add(&node);
  return queries;
}

// Returns the part of a warning that follows the names of the nodes. The volume may be an administrator's,
// so a limited user does not see its options.
static std::string describe_volume_edit(const Volume& volume, const Mount& mount, const std::string& service,
                                        bool is_limited) {
  const std::string before =
      is_limited ? "its options" : printable_message(format_volume_options(volume.options));
  std::string after = format_volume_options(mount.driver_options);
  if (!mount.driver_name.empty() && mount.driver_name != "local")
    return fmt::format(
        "keeps the driver local ({}), so service {} cannot start there with the driver {} ({}): {}", before,
        service, mount.driver_name, after, advise_on_outdated_volume(make_outdated_volume(volume)));
  if (after == before) after = "other credentials";
  return fmt::format("keeps {}, although service {} specifies {}: to apply the change, {}",
                     volume.options.empty() ? "having no options" : before, service, after,
                     advise_on_outdated_volume(make_outdated_volume(volume)));
}

// For a service whose tasks do not follow the data: names the Compose data that some of them would miss.
static void warn_of_missed_compose_data(const Store& store, const ServiceSpec& spec, const std::string& name,
                                        const std::map<std::string, NodeQueryResponse>& responses,
                                        std::vector<std::string>& warnings) {
  std::vector<std::string> holders;
  bool is_missed = false;
  for (const auto& [id, response] : responses) {
    const Node* node = store.node(id);
    if (!node) continue;
    const auto found = std::ranges::find(response.volumes, name, &NodeVolume::name);
    if (found == response.volumes.end())
      is_missed |= is_schedulable(*node) && satisfies_placement(spec.task, *node);
    else if (found->driver == "local" && found->options.empty() &&
             found->labels.contains("com.docker.compose.project"))
      holders.push_back(node_name(store, id));
  }
  if (is_missed && !holders.empty())
    warnings.push_back(
        fmt::format("volume {} has the data of a Compose project on {}: tasks of service {} on other nodes "
                    "start with an empty volume",
                    name, join(holders, ", "), spec.name));
}

// A project's deployment stops the containers of a service that moves into the swarm.
static bool replaces_containers_on(const Store& store, const ServiceSpec& spec, const std::string& node_id) {
  const auto found = store.stacks.find(stack_of(spec.labels));
  if (found == store.stacks.end() || !found->second.home || found->second.home->node_id != node_id)
    return false;
  const RecordedHome* current = found->second.current_home();
  return current && std::ranges::any_of(current->release.services, [&](const HomeService& service) {
           return found->first + "_" + service.name == spec.name;
         });
}

Task<std::vector<std::string>> edited_volume_warnings(SwarmWriter& writer, ServiceSpec spec,
                                                      std::string service_id) {
  const Store& store = writer.manager().store();  // That of a dry run has no tasks.
  const std::map<std::string, Mount> mounts = find_defining_mounts(store, spec, store.service(service_id));
  std::vector<std::string> warnings;
  const std::set<std::string> added = find_added_writable_volumes(store, spec, store.service(service_id));
  if (mounts.empty() && added.empty()) co_return warnings;

  NodeQuery query;
  for (const auto& [name, mount] : mounts) query.definitions.push_back(name);
  for (const std::string& name : added)
    if (!mounts.contains(name)) query.definitions.push_back(name);
  auto queries = address_volume_query(store, spec, store.service(service_id), query);
  const bool may_miss_data =
      service_id.empty() && !added.empty() && volume_affinity(store, spec) == VolumeAffinity::kNone;
  if (may_miss_data)
    for (const auto& [id, node] : store.nodes)
      if (queries.size() < kMaxVolumeQueryNodes && node.state == NodeState::kReady)
        queries.emplace(id, query);
  const auto responses = co_await query_nodes(writer.deps(), std::move(queries));
  if (may_miss_data)
    for (const std::string& name : added) warn_of_missed_compose_data(store, spec, name, responses, warnings);

  const bool is_limited = writer.rights().is_limited();
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> nodes;  // by volume and description
  for (const auto& [id, response] : responses)
    for (const NodeVolume& reported : response.volumes) {
      if (const Node* node = store.node(id); node && !satisfies_placement(spec.task, *node)) continue;
      if (reported.has_standalone_container && reported.driver == "local" &&
          !reported.options.contains("device") && added.contains(reported.name) &&
          !replaces_containers_on(store, spec, id)) {
        const std::string conflict = fmt::format(
            "is in use by a running container: stop that container first, because service {} may write to "
            "the same files, which can corrupt a database",
            spec.name);
        nodes[{reported.name, conflict}].push_back(node_name(store, id));
      }
      Volume volume;
      volume.name = reported.name;
      volume.driver = reported.driver;
      volume.labels = reported.labels;
      volume.options = reported.options;
      const auto mount = mounts.find(volume.name);
      if (mount == mounts.end() || !is_volume_outdated(volume, mount->second)) continue;
      const std::string description = describe_volume_edit(volume, mount->second, spec.name, is_limited);
      nodes[{volume.name, description}].push_back(node_name(store, id));
    }
  for (const auto& [edit, names] : nodes)
    warnings.push_back(fmt::format("volume {} on {} {}", edit.first, join(names, ", "), edit.second));
  co_return warnings;
}

}  // namespace panal
