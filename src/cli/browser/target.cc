#include "cli/browser/target.h"

#include "client/swarm.h"

namespace panal::browser {

Result<Target> find_target(const compose::Context& ctx, const ProjectJob& job) {
  Target target{.name = job.project, .info = {}, .node_id = {}};
  TRY(const client::LocalNodeInfo local, ctx.client.swarm().local_node());
  if (local.state == "inactive" && job.request.node_id.empty()) return target;
  TRY(target.info, client::ProjectApi(ctx.client, job.project).inspect());
  if (!job.request.node_id.empty()) {
    TRY(const client::NodeInfo node, ctx.client.nodes().inspect(job.request.node_id));
    target.node_id = node.id;
  }
  if (!target.is_deployed()) return target;
  const std::string home = target.info.home ? target.info.home->node_id : "";
  if (target.node_id.empty()) target.node_id = home;
  // Compose runs another project of this name on that node. It can be controlled, but not deployed.
  if (target.node_id == home) return target;
  if (job.action == ProjectAction::kPreview || job.action == ProjectAction::kDeploy)
    return fail(Code::kConflict,
                "the swarm already has a project " + job.project + ", which is not on that node");
  target.info = {};
  return target;
}

}  // namespace panal::browser
