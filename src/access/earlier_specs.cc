#include "access/earlier_specs.h"

#include <fmt/core.h>

#include <algorithm>

#include "access/task_policy.h"
#include "store/rules.h"

namespace panal::access {

std::vector<EarlierSpec> find_earlier_specs(const Store& store, const SpecFilter& filter) {
  std::vector<EarlierSpec> found;
  const auto matches = [&filter](const ServiceSpec& spec) {
    return filter(spec.name, spec.labels, spec.task);
  };
  for (const auto& [stack, history] : store.stacks)
    for (const RecordedSpec& recorded : history.specs)
      if (recorded.last_revision != 0 && matches(recorded.spec))
        found.push_back({recorded.spec, fmt::format("{} after a rollback to revision {}", recorded.spec.name,
                                                    recorded.last_revision)});
  for (const std::string& stack : store.indexes.deploying_stacks.members())
    for (const DeploymentStep& step : store.stacks.at(stack).active_deployment()->pending_steps())
      if (matches(step.service.spec))
        found.push_back(
            {step.service.spec, step.service.spec.name + " in the deployment that is in progress"});
  for (const auto& [id, service] : store.services)
    if (service.previous && matches(*service.previous))
      found.push_back({*service.previous, service.spec.name + " after a rollback to its previous spec"});

  for (const auto& [id, task] : store.tasks) {
    if (is_terminal(task.status.state) || !filter(task.service_name, task.service_labels, task.spec))
      continue;
    const Service* service = store.service(task.service_id);
    if (service && service->spec.task == task.spec && service->spec.labels == task.service_labels) continue;
    ServiceSpec spec;
    spec.name = task.service_name;
    spec.labels = service ? service->spec.labels : task.service_labels;
    spec.task = task.spec;
    const auto is_same = [&spec](const EarlierSpec& other) {
      return other.spec.name == spec.name && other.spec.task == spec.task;
    };
    if (std::ranges::none_of(found, is_same))
      found.push_back({std::move(spec), "a task of " + task.service_name});
  }
  return found;
}

static bool is_written_by_user(const Rights& rights, const ServiceSpec& spec) {
  const auto history = rights.store().stacks.find(stack_of(spec.labels));
  if (history == rights.store().stacks.end()) return false;
  return std::ranges::any_of(history->second.specs, [&](const RecordedSpec& recorded) {
    const Revision* origin = history->second.find(recorded.first_revision);
    return origin && origin->user == rights.user().name && recorded.spec.task == spec.task;
  });
}

// Removes what a user could not write, but gives a program nothing to reach.
static void drop_harmless_settings(const Rights& rights, TaskSpec& task) {
  const Store& store = rights.store();
  ContainerSpec& container = task.container;
  task.log_driver.reset();
  task.joins_http_network = false;
  container.ulimits.clear();
  container.oom_score_adj = 0;
  std::erase_if(container.secrets,
                [&store](const auto& secret) { return !store.secrets.contains(secret.id); });
  std::erase_if(container.configs,
                [&store](const auto& config) { return !store.configs.contains(config.id); });
  std::erase_if(task.networks, [&store](const NetworkAttachment& network) {
    return !is_predefined_network(network.target) && !find_network(store, network.target);
  });
  for (Mount& mount : container.mounts) {
    if (mount.type != "volume") continue;
    const bool exists_in_swarm = store.volume_by_name(mount.source) != nullptr;
    if (exists_in_swarm || mount.driver_name == kClusterVolumeDriver) mount.driver_options.erase("backup");
    // The stack has declared the volume, whatever its name.
    if (!exists_in_swarm && rights.owns(stack_of(mount.volume_labels))) mount.source.clear();
  }
}

Result<> check_earlier_spec(const Rights& rights, ServiceSpec spec) {
  // A user must be able to take a service off a network whose grant was withdrawn.
  const bool may_share = !rights.owns(stack_of(spec.labels)) || is_written_by_user(rights, spec);
  drop_harmless_settings(rights, spec.task);
  if (may_share) return check_host_access(rights, spec);
  TRYV(check_task(rights, spec));
  return {};
}

}  // namespace panal::access
