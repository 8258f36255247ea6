#include "recovery/project/survey.h"

#include "model/cluster_state.h"
#include "recovery/node/project_steps.h"
#include "recovery/project/release.h"
#include "swarm/stacks/deployment.h"

namespace panal::project_restore {

static Task<void> survey_one(const BackupContext& context, std::string id, std::string project,
                             PresentNode& node, Cancel cancel) {
  node.survey = co_await context.nodes.ask(id, {.operation = kSurvey, .project = std::move(project)}, cancel);
  if (node.survey && !node.survey->error.empty())
    node.survey = fail(Code::kConflict, limit_node_text(node.survey->error));
  if (!node.survey && node.survey.error().code == Code::kUnsupported)
    node.survey.error().message = "it cannot restore a project: upgrade it";
}

Task<Result<PresentNodes>> survey_nodes(const BackupContext& context, std::string project, Cancel cancel) {
  PresentNodes nodes;
  std::vector<std::string> managers;
  if (const Store* store = context.objects.store()) {
    for (const auto& [id, node] : store->nodes) {
      nodes[id] = {display_name(node), node.description.machine_id};
      if (node.spec.role == NodeRole::kManager && node.state == NodeState::kReady) managers.push_back(id);
    }
  } else {
    nodes[context.swarm.node_id()] = {context.hostname, context.engine.machine_id};
  }
  Scope scope;
  for (auto& [id, node] : nodes) scope.spawn(survey_one(context, id, project, node, cancel));
  co_await scope.join();
  for (const std::string& id : managers)
    if (!nodes[id].survey) co_return fail(wrap("manager " + nodes[id].name, nodes[id].survey.error()));
  co_return nodes;
}

Result<ProjectRelease> read_present_release(const Store* store, const PresentNodes& nodes,
                                            const std::string& project) {
  ProjectRelease release;
  for (const auto& [id, node] : nodes)
    if (node.survey && !node.survey->inventory.containers.empty())
      release.containers[id] = node.survey->inventory.containers;
  if (!store) return release;
  TRYV(stacks::check_stack_is_idle(*store, project));
  TRYV(add_swarm_part(*store, project, release));
  release.slot_nodes = find_slot_nodes(*store, project);
  return release;
}

control::Context make_control_context(const BackupContext& context, const Store& store) {
  return {store, context.entropy, context.loop.wall_now(), context.swarm.membership().data_port};
}

}  // namespace panal::project_restore
