#include "cli/browser/agent.h"

#include "cli/browser/edit.h"
#include "cli/browser/review.h"
#include "cli/command/daemon_job.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/single_writes.h"
#include "cli/deploy/home_session.h"
#include "cli/deploy/sandbox.h"
#include "cli/home/operations.h"
#include "cli/options/key_values.h"
#include "cli/stack/data.h"
#include "cli/stack/projects.h"
#include "client/swarm.h"
#include "project/home/edit.h"

namespace panal::browser {

namespace {

constexpr size_t kMaxProjectJobBytes = 32 << 20;

// Returns a new spec, or nothing if the action does not apply to the service.
Result<std::optional<JsonObject>> control_service(const client::ServiceInfo& service, ProjectAction action) {
  if (service.is_job()) return std::nullopt;
  const bool has_fixed_count = !service.is_global() && !service.labels.contains("panal.autoscale");
  if (!has_fixed_count && action == ProjectAction::kStop)
    return fail(Code::kConflict, "the project cannot be stopped, because the swarm decides how many tasks " +
                                     service.name + " has");
  JsonObject spec = service.spec;
  const auto scale = [&spec](int64_t replicas) {
    cli::ensure_object(cli::ensure_object(spec, "Mode"), "Replicated")["Replicas"] = replicas;
  };
  const bool is_stopped = has_fixed_count && service.slot_count() == 0;
  if (action == ProjectAction::kStop && !is_stopped) {
    cli::ensure_object(spec, "Labels")[kStoppedReplicasLabel] = std::to_string(service.slot_count());
    scale(0);
  } else if (action != ProjectAction::kStop && is_stopped && service.labels.contains(kStoppedReplicasLabel)) {
    cli::ensure_object(spec, "Labels").erase(kStoppedReplicasLabel);
    scale(parse_int(service.labels.at(kStoppedReplicasLabel)).value_or(1));
  } else if (action == ProjectAction::kRestart && !is_stopped) {
    JsonObject& task = cli::ensure_object(spec, "TaskTemplate");
    const int64_t count = int_at(task, {"ForceUpdate"});
    task["ForceUpdate"] = count + 1;
  } else {
    return std::nullopt;
  }
  return spec;
}

// The swarm's services and the containers on a node, of which a project has either or both.
class ProjectParts {
 public:
  ProjectParts(const compose::Context& ctx, const Target& target) : ctx_(ctx), target_(target) {}

  // Only an admin can read a release at home, so no other user changes a part of such a project.
  Result<> read() {
    if (!target_.is_deployed()) return {};
    if (!target_.is_stack()) {
      TRY(client::HomeReleaseInfo current, client::ProjectApi(ctx_.client, target_.name).read_release());
      release_ = std::move(current.release);
    }
    TRY(services_, ctx_.client.services().list(compose::stack_filter(target_.name)));
    return {};
  }

  Result<JsonObject> read_source() const {
    if (target_.is_stack()) return read_stack_source(ctx_, target_);
    Result<JsonObject> source = operate_on_node(ProjectAction::kSource);
    if (source || !target_.is_deployed()) return source;
    TRY(const auto content, decode_json<project::Release>(release_.content));
    JsonObject recorded = project::read_recorded_source(content);
    recorded["Warnings"].get_array().emplace_back("These are the files of the last deployment: " +
                                                  to_utf8(source.error().message));
    return recorded;
  }

  Result<JsonObject> check_images() const {
    TRY(const Json on_node, has_containers() ? operate_on_node(ProjectAction::kImages) : JsonObject());
    JsonArray images = array_at(on_node, {"Images"});
    for (const client::ServiceInfo& service : services_) {
      const std::string& image = service.image();
      const auto named = service.labels.find(kStackImageLabel);
      const bool is_pinned = named != service.labels.end() && named->second.contains('@');
      const bool is_scoped = service.name.starts_with(target_.name + "_");
      images.push_back(
          home::check_for_newer_image(ctx_, service.name.substr(is_scoped ? target_.name.size() + 1 : 0),
                                      is_pinned ? image : image.substr(0, image.find('@')),
                                      image.contains('@') ? std::vector{image} : std::vector<std::string>()));
    }
    return JsonObject{{"Images", std::move(images)}};
  }

  // The swarm's services usually depend on the containers, such as a database.
  Result<JsonObject> control(ProjectAction action) const {
    std::vector<std::pair<client::ServiceInfo, JsonObject>> updates;
    JsonArray warnings;
    for (const client::ServiceInfo& listed : services_) {
      TRY(client::ServiceInfo service, ctx_.client.services().inspect(listed.id));
      TRY(std::optional<JsonObject> spec, control_service(service, action));
      if (spec)
        updates.emplace_back(std::move(service), std::move(*spec));
      else if (action != ProjectAction::kStop && !service.is_job() && !service.is_global() &&
               service.slot_count() == 0)
        warnings.emplace_back("The service " + service.name + " was scaled to 0, and stays so.");
    }
    if (has_containers() && action != ProjectAction::kStop) TRYV(operate_on_node(action));
    const client::Client writer = compose::with_new_deployment_id(ctx_.client);
    for (const auto& [service, spec] : updates) TRYV(writer.services().update(service, spec));
    if (has_containers() && action == ProjectAction::kStop) TRYV(operate_on_node(action));
    return JsonObject{{"Warnings", std::move(warnings)}};
  }

  // It does not need read().
  Result<JsonObject> remove() const {
    if (!target_.is_deployed()) return operate_on_node(ProjectAction::kRemove);
    TRYV(cli::remove_project(ctx_, target_.name));
    return JsonObject();
  }

 private:
  bool has_containers() const { return !target_.is_deployed() || !release_.services.empty(); }

  Result<JsonObject> operate_on_node(ProjectAction action) const {
    if (target_.is_deployed() && target_.node_id.empty())
      return fail(Code::kNotFound, "the project's home is no longer in the swarm");
    TRY(const Json response,
        deploy::call_home(ctx_, target_.node_id, "operate",
                          encode_json(project::OperationRequest{action, target_.name, release_})));
    return object_at(response, {});
  }

  const compose::Context& ctx_;
  const Target& target_;
  HomeRelease release_;
  std::vector<client::ServiceInfo> services_;
};

Result<JsonObject> diff_project(const client::Client& client, const ProjectJob& job) {
  const std::string from = job.request.from == 0 ? "" : std::to_string(job.request.from);
  const std::string to = std::to_string(job.request.to);
  TRY(compose::Plan plan, compose::diff_revisions(client::StackApi(client, job.project), from, to));
  if (!from.empty()) cli::add_fields_at_home({client, job.project}, from, to, plan);
  return JsonObject{{"Plan", compose::plan_json(plan)}};
}

Result<JsonObject> describe_all_data(const compose::Context& ctx) {
  TRY(const cli::DataList list, cli::collect_data(ctx));
  JsonArray sets;
  for (const cli::NodeData& data : list.sets)
    sets.push_back(JsonObject{{"Project", data.project},
                              {"NodeID", data.node_id},
                              {"Node", data.node},
                              {"ID", data.set.id},
                              {"Kind", name_of(data.set.state)},
                              {"Time", rfc3339(data.time())},
                              {"Size", data.set.count_bytes()},
                              {"Mounts", to_json(data.list_mounts())}});
  return JsonObject{{"Data", std::move(sets)}, {"Warnings", to_json(list.warnings)}};
}

Result<JsonObject> run_project_job(const ProjectJob& job) {
  TRY(const compose::Context ctx, deploy::enter_sandbox(job.private_dir));
  if (job.action == ProjectAction::kDiff) return diff_project(ctx.client, job);
  if (job.action == ProjectAction::kData) return describe_all_data(ctx);
  if (job.action == ProjectAction::kRemoveData) {
    TRYV(cli::remove_data_on_node(ctx, job.request.node_id, job.project, job.request.data_id));
    return JsonObject();
  }
  TRY(const Target target, find_target(ctx, job));
  if (job.action == ProjectAction::kPreview || job.action == ProjectAction::kDeploy)
    return review_and_deploy(ctx, target, job);
  ProjectParts parts(ctx, target);
  if (job.action == ProjectAction::kRemove) return parts.remove();
  TRYV(parts.read());
  if (job.action == ProjectAction::kSource) return parts.read_source();
  return job.action == ProjectAction::kImages ? parts.check_images() : parts.control(job.action);
}

}  // namespace

int run_browser_agent() {
  return cli::run_daemon_job(kMaxProjectJobBytes, [](const std::string& text) -> Result<std::string> {
    TRY(const auto job, decode_json<ProjectJob>(text));
    TRY(const JsonObject response, run_project_job(job));
    return dump(response);
  });
}

}  // namespace panal::browser
