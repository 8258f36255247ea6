#include "swarm/stacks/rollback.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "store/rules.h"
#include "store/stack_recorder.h"
#include "store/stack_revisions.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/control/lookup.h"
#include "swarm/control/networks.h"
#include "swarm/stacks/going_back.h"

namespace panal::stacks {

Result<StackHistory> find_stack_history(const Store& store, const std::string& stack) {
  StackHistory history = stack_history(store, stack);
  if (history.revisions.empty() && history.deployments.empty())
    return fail(Code::kNotFound, "nothing found in stack: " + stack);
  return history;
}

Result<const Revision*> find_revision(const StackHistory& history, uint64_t number) {
  if (const Revision* revision = history.find(number)) return revision;
  const std::string& stack = history.meta.id;
  return fail(
      Code::kNotFound,
      fmt::format("stack {0} has no revision {1}: \"panal stack history {0}\" lists those that are kept",
                  stack, number));
}

Result<Rollback> choose_rollback(const StackHistory& history, std::optional<uint64_t> requested) {
  const std::string& stack = history.meta.id;
  if (!history.has_services() && !is_pruned_to_nothing(history))
    return fail(Code::kConflict, "stack " + stack + " was removed: deploy its Compose file again");
  const uint64_t number = requested ? *requested : previous_revision(history);
  if (!requested && number == 0)
    return fail(Code::kConflict, "stack " + stack + " has no earlier revision that has not failed");
  TRYV(find_revision(history, number));
  if (history.count_services(number) == 0)
    return fail(Code::kConflict, fmt::format("revision {} of stack {} has no services", number, stack));
  if (const RecordedHome* at_home = history.home_of(number);
      at_home && !at_home->release.services.empty() && !history.home)
    return fail(Code::kConflict, fmt::format("the containers of revision {} were removed from their node: "
                                             "deploy its Compose file again",
                                             number));
  return Rollback{.revision = number, .keeps_rotations = !requested};
}

// Whether a user has brought this version into the stack after the revision, outside any deployment.
static bool is_rotation(const StackHistory& history, const std::string& id, uint64_t revision) {
  const auto first_user = std::ranges::find_if(history.specs, [&id](const RecordedSpec& recorded) {
    const ContainerSpec& container = recorded.spec.task.container;
    return std::ranges::count(container.secrets, id, &NamedReference::id) > 0 ||
           std::ranges::count(container.configs, id, &NamedReference::id) > 0;
  });
  const Revision* origin =
      first_user == history.specs.end() ? nullptr : history.find(first_user->first_revision);
  return origin && origin->number > revision && origin->cause == RevisionCause::kUpdate;
}

static RestoreTarget make_rollback_target(const Store& store, const StackHistory& history,
                                          const Rollback& rollback, std::vector<std::string>* warnings) {
  RestoreTarget target = make_restore_target(history, rollback.revision);
  for (auto& [name, recorded] : target.specs) {
    TaskSpec& task = recorded.spec.task;
    for (NetworkAttachment& attachment : task.networks)
      for (const ClusterNetwork& removed : history.removed_networks) {
        if (removed.meta.id != attachment.target) continue;
        const ClusterNetwork* namesake = find_network(store, removed.network.name);
        attachment.target = namesake ? namesake->meta.id : removed.network.name;
      }
    for (const Kind kind : {Kind::kSecret, Kind::kConfig})
      for (NamedReference& reference :
           kind == Kind::kSecret ? task.container.secrets : task.container.configs) {
        const SecretObject* current = find_named_secret(store, kind, reference.name);
        if (!current) continue;
        const bool is_removed = !control::secret_table(store, kind).contains(reference.id);
        if (is_removed ||
            (rollback.keeps_rotations && is_rotation(history, current->meta.id, rollback.revision)))
          reference.id = current->meta.id;
        if (is_removed && warnings)
          warnings->push_back(fmt::format(
              "service {} gets the current content of {} {}, because that of revision {} was removed", name,
              name_of(kind), reference.name, rollback.revision));
      }
  }
  return target;
}

Result<Command> roll_back_stack(const Context& context, const std::string& stack, const Rollback& rollback,
                                std::vector<std::string>* warnings) {
  return restore_stack(
      context, stack,
      make_rollback_target(context.store, stack_history(context.store, stack), rollback, warnings));
}

Result<DeploymentPlan> plan_rollback(const Context& context, const std::string& stack,
                                     const Rollback& rollback, Awaited awaited) {
  const StackHistory history = stack_history(context.store, stack);
  TRY(DeploymentPlan plan,
      plan_going_back(context, history, make_rollback_target(context.store, history, rollback, nullptr),
                      awaited == Awaited::kYes && !history.home ? Removals::kLast : Removals::kFirst));
  plan.is_awaited = awaited == Awaited::kYes;
  if (history.home) plan.home.emplace();
  return plan;
}

Result<Command> recreate_network(const Context& context, const std::string& stack, uint64_t revision) {
  const StackHistory history = stack_history(context.store, stack);
  for (const ClusterNetwork& removed : history.removed_networks) {
    const auto uses_it = [&](const RecordedSpec& recorded) {
      return recorded.is_in(revision) &&
             std::ranges::count(recorded.spec.task.networks, removed.meta.id, &NetworkAttachment::target) > 0;
    };
    if (stack_of(removed.network.labels) != stack || find_network(context.store, removed.network.name) ||
        std::ranges::none_of(history.specs, uses_it))
      continue;
    Network definition = removed.network;
    definition.id.clear();
    definition.vni = 0;
    definition.pools = all_pools(removed);
    TRY(ClusterNetwork network, control::new_network(context, std::move(definition)));
    if (Result<Command> command = control::create_network(context, network)) return command;
    network.network.pools.clear();  // Another network has taken its addresses.
    return control::create_network(context, std::move(network));
  }
  return Command();
}

}  // namespace panal::stacks
