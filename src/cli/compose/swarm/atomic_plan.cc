#include "cli/compose/swarm/atomic_plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/preview.h"
#include "client/swarm.h"
#include "model/device_labels.h"

namespace panal::compose {

static Result<> check_nothing_is_rejected(const Plan& plan) {
  for (const PlannedChange& change : plan)
    if (!change.error.empty())
      return fail(Code::kInvalid, "nothing was changed, because the swarm would reject the " + change.kind +
                                      " " + change.name + ": " + change.error);
  return {};
}

// Returns what the swarm lets two services name, although their tasks may be unable to share it.
static std::set<std::string> exclusive_resources(const Json& spec) {
  std::set<std::string> resources;
  for (const Json& port : array_at(spec, {"EndpointSpec", "Ports"}))
    if (int_at(port, {"PublishedPort"}) != 0)
      resources.insert("port " + string_at(port, {"PublishedPort"}) + "/" + string_at(port, {"Protocol"}));
  for (const Json& network : array_at(spec, {"TaskTemplate", "Networks"}))
    if (string_at(network, {"Target"}) == "host") resources.insert("host network");
  for (const Json& mount : array_at(spec, {"TaskTemplate", "ContainerSpec", "Mounts"}))
    if (!bool_at(mount, {"ReadOnly"}) && !string_at(mount, {"Source"}).empty())
      resources.insert("mount " + string_at(mount, {"Source"}));
  if (find_at(spec, {"Labels", kDevicesLabel}) || find_at(spec, {"Labels", kGpusLabel}) ||
      !array_at(spec, {"TaskTemplate", "Resources", "Reservations", "GenericResources"}).empty())
    resources.insert("devices");
  return resources;
}

static bool has_successor(const PlannedChange& removal, const Plan& plan) {
  for (const std::string& resource : exclusive_resources(removal.spec_before))
    for (const PlannedChange& change : plan)
      if (exclusive_resources(change.spec_after).contains(resource) &&
          !exclusive_resources(change.spec_before).contains(resource))
        return true;
  return false;
}

// An image can declare volumes too, so only the containers show all of them.
static Result<> check_has_no_anonymous_volume(const Context& ctx, const std::string& service) {
  TRY(const auto tasks, ctx.client.tasks().list(client::Filters().add("service", service)));
  for (const client::TaskInfo& task : tasks) {
    if (task.container_id.empty() || task.is_terminal() ||
        task.desired_state > client::TaskInfo::State::kRunning)
      continue;
    const auto volumes = list_anonymous_volumes(ctx, task.container_id);
    if (volumes && volumes->empty()) continue;
    const std::string risk =
        volumes ? "a rollback could not bring back its anonymous volume at " + volumes->begin()->first
                : "its volumes are unknown (" + volumes.error().message + ")";
    return fail(
        Code::kConflict,
        fmt::format("nothing was changed, because another service takes over a port, route, mount or "
                    "device of {0}, which must therefore be removed first, and {1}: save any data that "
                    "you need, and then run: panal service rm {0}",
                    service, risk));
  }
  return {};
}

Result<std::set<std::string>> plan_atomic_deployment(const Context& ctx, const Project& project,
                                                     DeployOptions options) {
  options.warn = options.warn_about_image = [](const std::string&) {};
  TRY(const Plan plan, preview_deployment(ctx, project, options));
  TRYV(check_nothing_is_rejected(plan));

  std::set<std::string> first, others;
  for (const PlannedChange& change : plan)
    if (change.action == PlannedChange::Action::kRemove)
      (has_successor(change, plan) ? first : others).insert(change.name);

  // Only the swarm knows which routes conflict.
  const auto is_accepted = [&]() -> Result<bool> {
    options.pruned_first = first;
    TRY(const Plan tried, preview_deployment(ctx, project, options));
    return check_nothing_is_rejected(tried).has_value();
  };
  TRY(const bool can_others_stay, others.empty() ? Result<bool>(true) : is_accepted());
  if (!can_others_stay) {
    first.insert(others.begin(), others.end());
    for (const std::string& service : others) {
      first.erase(service);
      TRY(const bool can_stay, is_accepted());
      if (!can_stay) first.insert(service);
    }
  }
  for (const std::string& service : first) TRYV(check_has_no_anonymous_volume(ctx, service));
  return first;
}

}  // namespace panal::compose
