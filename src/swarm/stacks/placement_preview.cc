#include "swarm/stacks/placement_preview.h"

#include "model/cluster_state.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/planner.h"
#include "swarm/stacks/steps.h"
#include "swarm/verdict/service_verdict.h"
#include "swarm/volumes/mounts.h"

namespace panal::stacks {

// A pass places up to a thousand tasks.
static constexpr int kMaxPreviewPasses = 5;

std::map<std::string, std::string> find_unplaceable_services(const Store& actual,
                                                             const control::Context& planned,
                                                             const std::set<std::string>& names) {
  Store store = planned.store.copy_without_tasks();
  for (const auto& [id, task] : actual.tasks) {
    const Service* service = store.service(task.service_id);
    if (!service || (names.contains(service->spec.name) &&
                     (is_job(service->spec.mode) || !should_run(task) || !is_placed(task) ||
                      !task_matches_spec(task, service->spec, store.node(task.node_id)))))
      continue;
    store.indexes.add(Kind::kTask, id, store.tasks.emplace(id, task).first->second);
  }

  Planner planner(store);
  planner.watch(store);
  const AgentProgress agents{.is_endpoint_withdrawn = [](const ClusterTask&) { return true; }};
  for (int pass = 0; pass < kMaxPreviewPasses; ++pass) {
    const Command command = planner.plan(planned.now, planned.entropy, agents).command;
    if (command.empty() || !store.apply(store.index + 1, command)) break;
  }

  std::map<std::string, std::string> reasons;
  for (const auto& [id, task] : store.tasks) {
    const WaitReason reason = task.status.wait_reason;
    const bool lasts =
        reason == WaitReason::kNoNode || reason == WaitReason::kAddress || reason == WaitReason::kDevice;
    // Only the leader can place or move a cluster volume, which the task then follows.
    if (lasts && !cluster_volume_names(store, task.spec).empty() && has_eligible_node(store, task.spec))
      continue;
    if (lasts && is_task_blocked(task) && names.contains(task.service_name))
      reasons.emplace(task.service_name, task.status.error.empty() ? task.status.message : task.status.error);
  }
  for (const auto& [id, service] : store.services)
    if (const auto placed = check_global_placement(store, actual.service(id), service.spec);
        !placed && names.contains(service.spec.name))
      reasons.emplace(service.spec.name, placed.error().message);
  return reasons;
}

}  // namespace panal::stacks
