#include "cli/home/operations.h"

#include <algorithm>

#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/startup.h"
#include "cli/home/edit.h"
#include "cli/home/images.h"
#include "client/credentials.h"
#include "client/images.h"
#include "client/networks.h"

namespace panal::home {

JsonObject check_for_newer_image(const compose::Context& ctx, const std::string& service,
                                 const std::string& image, const std::vector<std::string>& pulled) {
  const auto verdict = [&](const char* state, const std::string& message = "") {
    return JsonObject{
        {"Service", service}, {"Image", image}, {"State", state}, {"Message", to_utf8(message)}};
  };
  if (image.contains('@')) return verdict("pinned");
  if (pulled.empty()) return verdict("local");
  const auto found =
      ctx.client.images().inspect_in_registry(image, client::auth_header_for_image(ctx.config, image));
  if (!found) return verdict("unknown", found.error().message);
  const auto is_current = [&found](const std::string& name) { return name.ends_with("@" + found->digest); };
  return verdict(std::ranges::any_of(pulled, is_current) ? "current" : "outdated");
}

static Result<JsonObject> check_container_images(const compose::Context& ctx, const HomeSurvey& survey) {
  JsonArray images;
  for (const auto& [service, containers] : survey.containers) {
    const client::ContainerDetails& container = survey.details.at(containers.front().id);
    TRY(const Json image, ctx.client.images().inspect_raw(container.image_id));
    images.push_back(check_for_newer_image(ctx, service, container.image,
                                           is_local_only(ctx, container.image_id)
                                               ? std::vector<std::string>()
                                               : strings_at(image, {"RepoDigests"})));
  }
  return JsonObject{{"Images", std::move(images)}};
}

// As `compose -p PROJECT` does. A release adds the hooks of its services.
static Result<> control_containers(const compose::Context& ctx, const HomeSurvey& survey,
                                   const OperationRequest& request) {
  compose::Project project = survey.previous_project.value_or(compose::Project());
  project.name = request.project;
  compose::ActualState actual;
  TRY(actual.containers, compose::list_project_containers(ctx, project.name));
  const compose::SelectionKind kind =
      request.action == ProjectAction::kStop    ? compose::SelectionKind::kControl
      : request.action == ProjectAction::kStart ? compose::SelectionKind::kStart
                                                : compose::SelectionKind::kRestart;
  TRY(const compose::Selection selection,
      compose::select_targets(project, {.kind = kind, .services = {}, .selects_by_labels = true}, actual));
  if (request.action == ProjectAction::kStop)
    return compose::stop_dependents_first(ctx, project, selection.containers, {});
  compose::StartOptions options{.services = selection.services};
  if (request.action == ProjectAction::kRestart) options.restart.emplace();
  return compose::start_services(ctx, project, options);
}

// As `compose -p PROJECT down` does. An overlay network belongs to the swarm, and may be another project's.
static Result<JsonObject> remove_compose_project(const compose::Context& ctx, const std::string& name) {
  compose::Project project;
  project.name = name;
  TRY(const auto containers, compose::list_project_containers(ctx, name));
  TRYV(compose::stop_dependents_first(ctx, project, containers, {}));
  TRYV(compose::remove_containers(ctx, containers));
  TRY(const auto networks, ctx.client.networks().list(compose::project_filter(name)));
  JsonArray warnings;
  for (const auto& network : networks) {
    // A stopped container does not keep a network from being removed, and then cannot start.
    TRY(const auto users, ctx.client.containers().list(
                              {.all = true, .filters = client::Filters().add("network", network.name)}));
    if (network.scope == "swarm" || !users.empty()) continue;
    if (const auto removed = compose::ignore_not_found(ctx.client.networks().remove(network.id)); !removed)
      warnings.emplace_back(to_utf8("The network " + network.name + " stays: " + removed.error().message));
  }
  return JsonObject{{"Warnings", std::move(warnings)}};
}

Result<JsonObject> run_operation(const compose::Context& ctx, const std::string& data_root,
                                 const OperationRequest& request) {
  TRY(const HomeSurvey survey,
      survey_home(ctx, ProjectStore(data_root, request.project), data_root + "/projects",
                  {.project = request.project, .current = request.current}));
  if (request.action == ProjectAction::kSource) return read_source(survey, request.project);
  if (survey.containers.empty())
    return fail(Code::kNotFound, "the node has no containers of project " + request.project);
  if (request.action == ProjectAction::kImages) return check_container_images(ctx, survey);
  if (request.action == ProjectAction::kRemove && !survey.previous) {
    // A new project of that name then finds the data in paths such as ./data.
    if (!survey.directory.empty() && survey.claim.directory != survey.directory)
      TRYV(ProjectStore(data_root, request.project).write_claim({survey.directory}));
    return remove_compose_project(ctx, request.project);
  }
  if (request.action != ProjectAction::kStart && request.action != ProjectAction::kStop &&
      request.action != ProjectAction::kRestart)
    return fail(Code::kInvalid, "a node has no such operation");
  TRYV(control_containers(ctx, survey, request));
  return JsonObject();
}

}  // namespace panal::home
