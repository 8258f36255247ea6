#include "cli/browser/review.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/browser/edit.h"
#include "cli/deploy/home_session.h"
#include "client/swarm.h"
#include "compose/plan/labels.h"
#include "sys/tls/sha256_digest.h"

namespace panal::browser {

namespace {

Result<JsonObject> send_request(const compose::Context& ctx, const Target& target, const ProjectJob& job) {
  return job.request.to == 0 ? deploy_edit(ctx, target, job) : prepare_rollback(ctx, job);
}

Result<> check_name_is_free(const compose::Context& ctx, const Target& target, const ProjectJob& job) {
  const std::string node = target.node_id.empty() ? "self" : target.node_id;
  TRY(const Json containers, job.request.has_no_home
                                 ? Json(JsonArray())
                                 : ctx.client.get("/panal/nodes/" + node + "/engine/containers/json?all=1"));
  const auto has_name = [&target](const Json& container) {
    return string_at(container, {"Labels", compose::label::kProject}) == target.name;
  };
  if (target.is_deployed() || std::ranges::any_of(array_at(containers, {}), has_name))
    return fail(Code::kConflict, "a project named " + target.name + " already exists: choose another name");
  return {};
}

// The swarm forgets the home of a removed project, but that node does not.
Result<std::vector<std::string>> ask_about_earlier_homes(const compose::Context& ctx, const Target& target,
                                                         JsonArray& warnings) {
  std::vector<std::string> questions;
  TRY(const client::LocalNodeInfo local, ctx.client.swarm().local_node());
  if (!local.is_manager) return questions;
  TRY(const auto nodes, ctx.client.nodes().list());
  const std::string request = encode_json(project::OperationRequest{ProjectAction::kSource, target.name});
  for (const client::NodeInfo& node : nodes) {
    if (node.id == (target.node_id.empty() ? local.node_id : target.node_id)) continue;
    const Result<Json> source = node.state == "ready" ? deploy::call_home(ctx, node.id, "operate", request)
                                                      : fail(Code::kUnavailable, "the node is not ready");
    if (source)
      questions.push_back(fmt::format(
          "Node {0} has an earlier project named {1}, in {2}. The new one starts without its data and its "
          "variables, unless it runs on {0}.",
          node.hostname, target.name, string_at(*source, {"Directory"})));
    else if (source.error().code != Code::kInvalid)  // That is the response of a node without the project.
      warnings.emplace_back(
          fmt::format("Node {} does not respond, so it is unknown whether it has data of {}.", node.hostname,
                      target.name));
  }
  return questions;
}

// It leaves out which tasks restart and how large the data is, because these change while the services run.
std::string digest_plan(const JsonObject& preview) {
  JsonArray plan = array_at(preview, {"Plan"});
  for (Json& change : plan) change.get_object().erase("restarts");
  for (const Json& change : array_at(preview, {"DataChanges"}))
    plan.emplace_back(string_at(change, {"Action"}) + " " + string_at(change, {"Source"}));
  return sha256_hex(dump(JsonObject{{"Plan", plan}, {"FileChanges", array_at(preview, {"FileChanges"})}}));
}

}  // namespace

Result<JsonObject> review_and_deploy(const compose::Context& ctx, const Target& target,
                                     const ProjectJob& job) {
  const ProjectJobRequest& request = job.request;
  const bool deploys = job.action == ProjectAction::kDeploy;
  if (deploys && !request.is_new && request.shown.empty()) return send_request(ctx, target, job);
  if (request.is_new) TRYV(check_name_is_free(ctx, target, job));

  ProjectJob dry_run = job;
  dry_run.action = ProjectAction::kPreview;
  TRY(JsonObject preview, send_request(ctx, target, dry_run));
  if (preview.contains("Error")) return preview;

  bool asks = false;
  if (request.is_new && !request.has_no_home) {
    TRY(const auto questions, ask_about_earlier_homes(ctx, target, preview["Warnings"].get_array()));
    for (const std::string& question : questions) {
      if (std::ranges::count(request.accepted, question) > 0) continue;
      preview["Questions"].get_array().emplace_back(question);
      asks = true;
    }
  }
  const std::string digest = digest_plan(preview);
  const bool is_stale = !request.shown.empty() && request.shown != digest;
  if (deploys && !asks && !is_stale) return send_request(ctx, target, job);
  preview["Digest"] = digest;
  if (is_stale) preview["Stale"] = true;
  return preview;
}

}  // namespace panal::browser
