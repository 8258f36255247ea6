#include "swarm/stacks/going_back.h"

#include <algorithm>
#include <ranges>

#include "model/cluster_state.h"
#include "store/stack_revisions.h"

namespace panal::stacks {

// Orders the steps by their longest chain of dependencies. Different revisions may have declared those, so it
// drops the ones that form a cycle.
static std::vector<DeploymentStep> sort_by_dependencies(std::vector<DeploymentStep> rest) {
  std::vector<DeploymentStep> sorted;
  std::set<std::string> placed;
  const auto is_placed_before = [&placed](const StepDependency& other) {
    return placed.contains(other.service);
  };
  while (!rest.empty()) {
    auto waiting = std::stable_partition(rest.begin(), rest.end(), [&](const DeploymentStep& step) {
      return std::ranges::all_of(step.dependencies, is_placed_before);
    });
    if (waiting == rest.begin()) std::erase_if((waiting++)->dependencies, std::not_fn(is_placed_before));
    for (auto step = rest.begin(); step != waiting; ++step) {
      placed.insert(step->service.spec.name);
      sorted.push_back(std::move(*step));
    }
    rest.erase(rest.begin(), waiting);
  }
  return sorted;
}

Result<DeploymentPlan> plan_going_back(const Context& context, const StackHistory& history,
                                       const RestoreTarget& target, Removals removals) {
  const Store& store = context.store;
  TRY(Command whole, restore_stack(context, history.meta.id, target));
  DeploymentPlan plan{.restored_revision = target.revision};
  std::set<std::string> starting;
  std::vector<const Service*> removed;
  for (const Change& change : whole.changes) {
    if (change.kind != Kind::kService) continue;
    const Service* service = change.object ? &std::get<Service>(*change.object) : nullptr;
    if (!service) removed.push_back(store.service(change.id));
    if (!service || !target.specs.contains(service->spec.name)) continue;
    plan.judged.push_back(service->spec.name);
    if (!is_job(service->spec.mode) && !is_run_withheld(*service)) starting.insert(service->spec.name);
  }

  const auto is_starting = [&](const std::string& name) {
    const Service* service = find_stack_service(store, history.meta.id, name);
    return starting.contains(name) || (service && target.specs.contains(name) && is_rollout_active(*service));
  };
  for (const auto& [name, recorded] : target.specs) {
    DeploymentStep& step = plan.steps.emplace_back(DeploymentStep{recorded});
    for (const StepDependency& dependency : recorded.dependencies)
      if (!dependency.is_order_only && !dependency.must_complete && starting.contains(name) &&
          is_starting(dependency.service))
        step.dependencies.push_back(dependency);
  }
  plan.steps = sort_by_dependencies(std::move(plan.steps));

  Store planned = store.copy_without_tasks();
  whole.base_index.reset();
  TRYV(planned.apply(planned.index + 1, whole));
  for (const Service* service : removed) {
    const bool goes_first = removals == Removals::kFirst || target.specs.contains(service->spec.name) ||
                            is_displaced(store, planned, plan, service->spec);
    (goes_first ? plan.displaced : plan.pruned).push_back(service->meta.id);
  }
  return plan;
}

// Returns a target that changes nothing.
static RestoreTarget make_partial_target(const StackHistory& history, uint64_t revision) {
  RestoreTarget target{.revision = revision, .versions = RestoreTarget::Versions::kKept};
  for (const auto& [name, recorded] : history.specs_of(history.latest())) target.untouched.insert(name);
  return target;
}

Result<Command> remove_for_earlier_revision(const Context& context, const StackHistory& history,
                                            uint64_t revision, const std::vector<std::string>& ids) {
  RestoreTarget target = make_partial_target(history, revision);
  for (const std::string& id : ids) target.untouched.erase(context.store.service(id)->spec.name);
  return restore_stack(context, history.meta.id, target);
}

Result<EarlierSpecs> write_earlier_specs(const Context& context, const StackHistory& history,
                                         const StackDeployment& deployment, size_t count) {
  const DeploymentPlan& plan = deployment.current_plan();
  const std::span<const DeploymentStep> pending = deployment.pending_steps();
  RestoreTarget target = make_partial_target(history, *plan.restored_revision);
  if (pending.size() == plan.steps.size())
    target.versions =
        deployment.undo ? RestoreTarget::Versions::kRestoredEverywhere : RestoreTarget::Versions::kRestored;
  for (size_t i = 0; i < pending.size(); ++i) {
    const std::string& name = pending[i].service.spec.name;
    const bool was_removed = deployment.edits.contains(name) && !history.find_current(name);
    target.specs[name] = pending[i].service;
    if (i < count && !was_removed)
      target.untouched.erase(name);
    else
      target.untouched.insert(name);
  }
  Result<Command> command = restore_stack(context, history.meta.id, target);
  if (command) return EarlierSpecs{std::move(*command), count};
  if (count == pending.size()) return fail(command.error());
  return write_earlier_specs(context, history, deployment, pending.size());
}

bool has_writable_mount(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.task.container.mounts,
                             [](const Mount& mount) { return !mount.read_only && mount.type != "tmpfs"; });
}

const RecordedSpec* find_newer_version(const StackHistory& history, const StackDeployment& deployment,
                                       const std::string& name) {
  const RecordedSpec* current = history.find_current(name);
  const Revision* origin = current ? history.find(current->first_revision) : nullptr;
  if (!origin || origin->cause != RevisionCause::kRollback || origin->deployment != deployment.id ||
      (deployment.undo && deployment.failure.service == name))
    return nullptr;
  const auto newer = std::ranges::find_if(history.specs, [&](const RecordedSpec& recorded) {
    return recorded.spec.name == name && recorded.is_in(current->first_revision - 1);
  });
  const bool has_data = newer != history.specs.end() && has_writable_mount(newer->spec);
  return has_data && !newer->has_failed && !is_job(newer->spec.mode) ? &*newer : nullptr;
}

Result<Command> return_to_newer_versions(const Context& context, const StackHistory& history,
                                         const StackDeployment& deployment,
                                         const std::vector<std::string>& names) {
  RestoreTarget target = make_partial_target(history, *deployment.current_plan().restored_revision);
  for (const std::string& name : names) {
    target.specs[name] = *find_newer_version(history, deployment, name);
    target.untouched.erase(name);
  }
  return restore_stack(context, history.meta.id, target);
}

}  // namespace panal::stacks
