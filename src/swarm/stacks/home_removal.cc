#include "swarm/stacks/home_removal.h"

namespace panal::stacks {

static Command make_home_change(const control::Context& context, HomeChange change) {
  Command command;
  command.time = context.now;
  command.home_changes.push_back(std::move(change));
  return command;
}

Result<Command> interrupt_home(const control::Context& context, const std::string& stack) {
  return make_home_change(context, {stack, HomeChange::Action::kInterrupt});
}

// A deployment that has not ended may still have containers of any earlier release.
HomeRequest make_removal_request(const Store& store, const StackHistory& history, const Node& node,
                                 const std::string& id) {
  std::set<std::string> services;
  for (const RecordedHome& recorded : history.home_releases)
    for (const HomeService& service : recorded.release.services) services.insert(service.name);
  return {.project = history.meta.id,
          .node_id = node.meta.id,
          .run = id,
          .swarm_id = store.cluster.meta.id,
          .index = store.index,
          .order = HomeOrder{.project = history.meta.id,
                             .deployment = id,
                             .action = HomeAction::kPrune,
                             .obsolete = {services.begin(), services.end()}}};
}

Result<Command> forget_home(const control::Context& context, const std::string& stack,
                            const std::string& last_deployment) {
  const auto history = context.store.stacks.find(stack);
  if (history != context.store.stacks.end() && history->second.last_deployment_id() != last_deployment)
    return fail(Code::kConflict, "a deployment of project " + stack + " has begun during its removal");
  return make_home_change(context, {stack, HomeChange::Action::kForget});
}

}  // namespace panal::stacks
