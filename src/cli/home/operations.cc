#include "cli/home/operations.h"

#include <algorithm>

#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/startup.h"
#include "client/backups.h"
#include "client/credentials.h"
#include "client/images.h"
#include "client/networks.h"
#include "project/home/edit.h"
#include "project/home/steps.h"
#include "project/model/requests.h"
#include "project/plan/neighbors.h"
#include "project/state/data_sets.h"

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

static Result<JsonObject> check_container_images(const compose::Context& ctx, const project::Engine& engine,
                                                 const project::HomeState& home) {
  JsonArray images;
  for (const auto& [service, containers] : home.containers) {
    const project::Container& container = containers.front();
    TRY(const Json image, ctx.client.images().inspect_raw(container.image_id));
    images.push_back(check_for_newer_image(ctx, service, container.image,
                                           engine.is_local_only(container.image_id)
                                               ? std::vector<std::string>()
                                               : strings_at(image, {"RepoDigests"})));
  }
  return JsonObject{{"Images", std::move(images)}};
}

// As `compose -p PROJECT` does. A release adds the hooks of its services.
static Result<> control_containers(const compose::Context& ctx, const project::HomeState& home,
                                   const project::OperationRequest& request) {
  const compose::Project project =
      project::make_lifecycle(request.project, home.is_deployed ? *home.previous : project::Release());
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

// The daemon has the records of what restores have set aside.
static Result<std::vector<project::ListedData>> list_data_of_restores(const compose::Context& ctx) {
  TRY(const auto mounts, client::BackupApi(ctx.client).list_set_aside());
  std::vector<project::ListedData> listed;
  for (const project_restore::SetAsideMount& mount : mounts) {
    auto found = std::ranges::find_if(listed, [&mount](const project::ListedData& data) {
      return data.project == mount.project && data.set.id == mount.id;
    });
    if (found == listed.end())
      found = listed.insert(found, {mount.project,
                                    {.id = mount.id,
                                     .state = project::DataSet::State::kSetAside,
                                     .time = mount.time.time_since_epoch().count()}});
    found->set.copies.push_back(
        {.source = mount.source, .size_bytes = static_cast<uint64_t>(mount.size_bytes)});
  }
  return listed;
}

static Result<> remove_listed_data(const compose::Context& ctx, const project::Machine& machine,
                                   const project::OperationRequest& request) {
  TRY(const auto listed, list_data_of_restores(ctx));
  for (const project::ListedData& data : listed)
    if (lower(data.project) == request.project && data.set.id == request.data_id)
      return client::BackupApi(ctx.client).remove_set_aside(data.project, data.set.id);
  return project::remove_data(machine, request.project, request.data_id);
}

Result<JsonObject> run_operation(const compose::Context& ctx, const project::Machine& machine,
                                 const project::OperationRequest& request) {
  if (request.action == ProjectAction::kData) {
    TRY(auto sets, project::list_data(machine));
    TRY(auto of_restores, list_data_of_restores(ctx));
    std::ranges::move(of_restores, std::back_inserter(sets));
    return JsonObject{{"Data", to_json(sets)}};
  }
  if (request.action == ProjectAction::kRemoveData) {
    TRYV(remove_listed_data(ctx, machine, request));
    return JsonObject();
  }
  const project::Store store(machine, request.project);
  if (request.action == ProjectAction::kRemove) {
    // A new project of that name then finds the variables, and the daemon records where the data is.
    // An order may hold the lock for as long as it waits for a dependency, and only the removal ends that.
    TRY(const Fd pin, store.pin_content());
    if (request.current.content.empty()) return remove_compose_project(ctx, request.project);
    TRYV(store.write_last_release(request.current));
    return JsonObject();
  }
  TRY(const project::HomeState home, project::survey_home(machine, store, request.current));
  if (request.action == ProjectAction::kSource)
    return project::read_source(machine.disk, home, request.project);
  if (home.containers.empty())
    return fail(Code::kNotFound, "the node has no containers of project " + request.project);
  if (request.action == ProjectAction::kImages) return check_container_images(ctx, machine.engine, home);
  if (request.action != ProjectAction::kStart && request.action != ProjectAction::kStop &&
      request.action != ProjectAction::kRestart)
    return fail(Code::kInvalid, "a node has no such operation");
  TRYV(control_containers(ctx, home, request));

  std::map<std::string, std::string> owners;
  for (const auto& [service, containers] : home.containers)
    for (const project::Container& container : containers) owners[container.id] = container.name;
  project::Plan plan;
  TRYV(project::plan_guests(machine.engine, owners, std::not_fn(&project::Container::is_running), plan));
  TRYV(project::rejoin_guests(machine.engine, plan.guests));
  return JsonObject();
}

}  // namespace panal::home
