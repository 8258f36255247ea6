#include "swarm/scheduler/left_data_advice.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/task_template.h"

namespace panal {

static bool has_unique_hostname(const Store& store, const Node& node) {
  const std::string& hostname = node.description.hostname;
  return !hostname.empty() && std::ranges::none_of(store.nodes, [&](const auto& entry) {
    const Node& other = entry.second;
    return &other != &node && (other.description.hostname == hostname || other.spec.name == hostname);
  });
}

static std::string node_argument(const Store& store, const Node& node) {
  return shell_quote(has_unique_hostname(store, node) ? node.description.hostname : node.meta.id);
}

static std::string activate_node_command(const Store& store, const Node& node) {
  return "panal node update --availability active " + node_argument(store, node);
}

// Returns the flags that remove each of the service's constraints for which `is_obstacle` holds.
static std::string constraint_removal_flags(const Service& service, const auto& is_obstacle) {
  std::string flags;
  for (const std::string& expression : service.spec.task.placement.constraints)
    if (const auto parsed = parse_constraints({expression}); !parsed || is_obstacle(parsed->front()))
      flags += " --constraint-rm " + shell_quote(expression);
  return flags;
}

static std::string update_service_command(const Service& service, const std::string& flags) {
  return "panal service update" + flags + " " + shell_quote(service.spec.name);
}

static bool waits_for_data(const Store& store, const Service& service) {
  const VolumeAffinity affinity = volume_affinity(store, service.spec);
  return affinity == VolumeAffinity::kDefault || affinity == VolumeAffinity::kRequired;
}

std::string command_to_leave_data(const Service& service) {
  return update_service_command(service, fmt::format(" --label-add {}=preferred", kVolumeAffinityLabel));
}

// Returns a command that pins the service to the node, and one that releases it. Once the task has run there,
// the record keeps it on that node.
static std::vector<std::string> move_service_commands(const Store& store, const Service& service,
                                                      const Node& node) {
  const std::string constraint =
      shell_quote(has_unique_hostname(store, node) ? "node.hostname==" + node.description.hostname
                                                   : "node.id==" + node.meta.id);
  std::string pin =
      constraint_removal_flags(service, [&](const Constraint& own) { return !matches(own, node); });
  std::string release = " --constraint-rm " + constraint;
  // The task would wait for the node that it is on now.
  if (waits_for_data(store, service)) {
    pin += fmt::format(" --label-add {}=preferred", kVolumeAffinityLabel);
    const auto label = service.spec.labels.find(kVolumeAffinityLabel);
    release += label != service.spec.labels.end()
                   ? " --label-add " + shell_quote(label->first + "=" + label->second)
                   : fmt::format(" --label-rm {}", kVolumeAffinityLabel);
  }
  std::vector<std::string> commands = {
      update_service_command(service, pin + " --constraint-add " + constraint)};
  // Without affinity, only the constraint keeps the service with its data.
  if (volume_affinity(store, service.spec) != VolumeAffinity::kNone)
    commands.push_back(update_service_command(service, release));
  return commands;
}

std::vector<std::string> commands_to_return(const Store& store, const Service& service, const Node& node) {
  std::vector<std::string> commands = move_service_commands(store, service, node);
  if (node.spec.availability != Availability::kActive)
    commands.insert(commands.begin(), activate_node_command(store, node));
  return commands;
}

using VolumesByService = std::map<std::string, std::set<std::string>>;  // all by name

static std::string describe_staying_data(const std::set<std::string>& volumes, const Node& node) {
  std::vector<std::string> parts;
  parts.reserve(volumes.size());
  for (const std::string& name : volumes) parts.push_back(describe_local_data(name));
  return fmt::format("the data of {} stays on {}", join(parts, ", "), display_name(node));
}

static const Service* find_service_named(const Store& store, const std::string& name) {
  const auto& ids = store.indexes.services_by_name(name);
  return ids.empty() ? nullptr : store.service(*ids.begin());
}

// Returns why the service cannot restart on another node, or an empty string.
static std::string explain_drain_wait(const Store& store, const Service& service, const Node& node) {
  bool has_other_node = false;
  for (const auto& [id, other] : store.nodes) {
    if (&other == &node || !is_schedulable(other)) continue;
    if (satisfies_placement(service.spec.task, other)) return {};
    has_other_node = true;
  }
  return has_other_node ? "no other available node satisfies its placement" : "no other node is available";
}

// Returns the flags that remove the constraints that no other node satisfies.
static std::string unpin_flags(const Store& store, const Service& service, const Node& node) {
  if (store.nodes.size() == 1) return {};
  return constraint_removal_flags(service, [&](const Constraint& constraint) {
    return std::ranges::none_of(store.nodes, [&](const auto& entry) {
      return &entry.second != &node && matches(constraint, entry.second);
    });
  });
}

static std::string describe_drain(const Store& store, const Node& node, const Service& service,
                                  const std::set<std::string>& volumes) {
  const std::string start = describe_staying_data(volumes, node) + ", and service " + service.spec.name;
  const std::string activate = "\n    " + activate_node_command(store, node);
  const bool is_single = volume_affinity(store, service.spec) != VolumeAffinity::kNone;
  std::string text;
  if (const std::string reason = explain_drain_wait(store, service, node); !reason.empty())
    text = start + " stops and has to wait for that node, because " + reason +
           ".\n  To let it continue:" + activate;
  else if (waits_for_data(store, service))
    text = start + " stops and has to wait for that node.\n  To let it continue:" + activate +
           "\n  Only to start it on another node without the data:\n    " + command_to_leave_data(service);
  else if (is_single)
    text = start + " restarts on another node without it.\n  To return to the data:" + activate + "\n    " +
           join(move_service_commands(store, service, node), "\n    ");
  else
    text = start + " restarts its tasks from there on other nodes without it.";
  // Only the volumes of a service with a single replica can become cluster volumes.
  if (!is_single || std::ranges::any_of(volumes, is_bound_path)) return text;

  text += "\n  To let the data move with the service, once it runs on " + display_name(node) + " again:";
  for (const std::string& volume : volumes)
    text +=
        fmt::format("\n    panal volume adopt --node {} {}", node_argument(store, node), shell_quote(volume));
  if (const std::string flags = unpin_flags(store, service, node); !flags.empty())
    text += "\n    " + update_service_command(service, flags);
  return text;
}

static bool follows_data(const Store& store, const Service& service, const std::string& data_name) {
  return volume_affinity(store, service.spec) != VolumeAffinity::kNone &&
         std::ranges::count(local_data_names(store, make_sample_task(service.spec)), data_name) > 0;
}

std::vector<std::string> drain_warnings(const Store& store, const Node& node) {
  VolumesByService affected;
  for (const std::string& id : store.indexes.tasks_by_node(node.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const Service* service = should_run(task) && is_placed(task) ? store.service(task.service_id) : nullptr;
    // The task of a global service only stops, and finds its data again when the node returns.
    if (!service || service->spec.mode != ServiceMode::kReplicated ||
        labelled_volume_affinity(store, service->spec) == VolumeAffinity::kNone)
      continue;
    if (task.status.has_portable_mounts) continue;
    for (const std::string& volume : local_volume_names(store, task))
      affected[service->spec.name].insert(volume);
  }
  // A single replica that waits for the node has no task there.
  for (const auto* uses : {&node.local_volumes, &node.bind_mounts})
    for (const LocalVolumeUse& use : *uses)
      if (const Service* service = find_service_named(store, use.service);
          service && !is_job(service->spec.mode) && follows_data(store, *service, use.volume))
        affected[use.service].insert(use.volume);
  std::vector<std::string> warnings;
  for (const auto& [name, volumes] : affected)
    if (const Service* service = find_service_named(store, name))
      warnings.push_back(describe_drain(store, node, *service, volumes));
  for (const auto* uses : {&node.local_volumes, &node.bind_mounts})
    for (const LocalVolumeUse& use : *uses)
      if (is_job_name(store, use.service) && !store.volume_by_name(use.volume))
        warnings.push_back(describe_staying_data(std::set<std::string>{use.volume}, node) + ", where job " +
                           use.service + " cannot reach it while the node is drained.");
  return warnings;
}

std::vector<std::string> node_removal_warnings(const Store& store, const Node& node) {
  VolumesByService affected;
  for (const LocalVolumeUse& use : node.local_volumes)
    if (!store.volume_by_name(use.volume)) affected[use.service].insert(use.volume);
  for (const LocalVolumeUse& use : node.bind_mounts) affected[use.service].insert(use.volume);
  // The reports of left data end with the node.
  for (const LeftData& left : find_left_data(store))
    if (left.node_id == node.meta.id) affected[left.service].insert(left.volume);

  const std::string alternative =
      !node.description.hostname.empty() && !has_unique_hostname(store, node)
          ? fmt::format("If the other node named {} is the same machine, it still has the data.",
                        node.description.hostname)
          : fmt::format("If an off-site backup has it, run \"panal backup restore --node {} --to-node NEW\".",
                        display_name(node));
  std::vector<std::string> warnings;
  for (const auto& [name, volumes] : affected)
    if (find_service_named(store, name))
      warnings.push_back(
          fmt::format("{}, where service {} cannot reach it any more. If you need it, keep that machine's "
                      "disk, and copy the data on that machine (a volume with \"panal volume backup\"). {}",
                      describe_staying_data(volumes, node), name, alternative));
  return warnings;
}

}  // namespace panal
