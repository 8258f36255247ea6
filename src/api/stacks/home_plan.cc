#include "api/stacks/home_plan.h"

#include <fmt/core.h>

#include "api/stacks/home_view.h"
#include "store/stack_recorder.h"
#include "swarm/stacks/home.h"

namespace panal::stacks {

static Result<> check_home_release(const HomeRelease& release) {
  if (release.services.size() > kMaxHomeServices)
    return fail(Code::kTooLarge,
                fmt::format("a project can have at most {} services at home", kMaxHomeServices));
  if (release.content.size() + release.origin.size() > kMaxHomeContentBytes)
    return fail(Code::kTooLarge,
                fmt::format("a project's Compose files and variables can have at most {} MiB",
                            kMaxHomeContentBytes >> 20));
  if (std::ranges::adjacent_find(release.services, std::ranges::greater_equal(), &HomeService::name) !=
      release.services.end())
    return fail(Code::kInvalid, "the services of a release must be sorted by name");
  return {};
}

Result<> check_project_request(const DeployRequest& request) {
  if (!has_home(request)) return {};
  const ProjectRequest& project = *request.project;
  TRYV(check_home_release(project.release));
  if (project.present) TRYV(check_home_release(*project.present));

  const auto writes = std::ranges::count_if(request.steps, [](const RequestedStep& step) {
    return step.kind == Kind::kService && !step.spec.is_null();
  });
  std::vector<std::string> names;
  for (const HomeStep& step : project.steps)
    names.insert(names.end(), step.services.begin(), step.services.end());
  std::ranges::sort(names);
  const bool has_valid_order = !project.steps.empty() && project.steps.size() <= kMaxHomeServices + 1 &&
                               project.steps.front().position == 0 &&
                               std::ranges::is_sorted(project.steps, {}, &HomeStep::position) &&
                               std::cmp_less_equal(project.steps.back().position, writes);
  if (!request.is_atomic || !has_valid_order ||
      !std::ranges::equal(names, project.release.services, {}, {}, &HomeService::name))
    return fail(Code::kInvalid, "a project needs an atomic deployment with one step for each service");
  return {};
}

Result<std::optional<ProjectStart>> make_project_start(const SwarmWriter& writer, const std::string& stack,
                                                       const DeployRequest& request) {
  const Store& store = writer.store();
  const auto history = store.stacks.find(stack);
  const ProjectHome* home =
      history != store.stacks.end() && history->second.home && history->second.has_services()
          ? &*history->second.home
          : nullptr;
  if (home && !has_home(request))
    return fail(Code::kConflict,
                fmt::format("{} is a project whose home is node {}: update it with \"panal deploy\", "
                            "or remove it first with \"panal stack rm {}\"",
                            stack, home->hostname, stack));
  if (!request.project) return std::nullopt;
  if (!has_home(request)) return ProjectStart();

  const Node* node = store.node(request.project->node_id);
  if (!node) return fail(Code::kInvalid, "the project's node is no longer in the swarm");
  if (home && find_home_node(store, *home) != node)
    return fail(Code::kConflict, fmt::format("the home of project {} is node {}", stack, home->hostname));
  TRYV(check_may_change_home(writer, make_project_home(*node)));
  return ProjectStart{make_project_home(*node), request.project->present};
}

bool is_at_home(const DeployRequest& request, const std::string& stack, const std::string& scoped_name) {
  return has_home(request) && scoped_name.starts_with(stack + "_") &&
         request.project->release.find(scoped_name.substr(stack.size() + 1));
}

bool is_displaced_by_home(const DeployRequest& request, const ServiceSpec& removed) {
  if (!has_home(request)) return false;
  if (is_at_home(request, stack_of(removed.labels), removed.name)) return true;
  for (const HomeService& service : request.project->release.services)
    for (const PortConfig& port : removed.ports)
      if (std::ranges::count(service.published_ports, port.published) > 0) return true;
  return false;
}

}  // namespace panal::stacks
