#include "cli/compose/swarm/displacement.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/compose/operations/containers.h"
#include "client/swarm.h"
#include "model/exclusive_resources.h"

namespace panal::compose {

static bool has_successor(const PlannedChange& removal, const Plan& plan) {
  const auto decode = [](Json spec) { return spec.is_null() ? ServiceSpec() : take_service_spec(spec); };
  return std::ranges::any_of(plan, [&, holder = decode(removal.spec_before)](const PlannedChange& change) {
    const ServiceSpec before = decode(change.spec_before);
    return takes_over_from(holder, &before, decode(change.spec_after));
  });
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

Result<> mark_displaced_services(const Context& ctx, const std::string& stack, StackSteps& steps,
                                 Sender sender, const Json& project) {
  const DeployOptions options{
      .atomic = Atomic::kAwaited, .project = project, .warn = [](const std::string&) {}};
  TRY(const Plan plan, preview_steps(ctx.client, stack, steps, options, sender));
  // The daemon rejects the request itself, and records that in the audit log.
  if (const auto accepted = check_nothing_is_rejected(plan); !accepted)
    return sender == Sender::kLeader ? Result<>{} : accepted;
  for (size_t i = 0; i < steps.size() && steps[i].is_removal(); ++i) {
    StackStep& step = steps[i];
    step.goes_first = sender == Sender::kLeader ? plan[i].goes_first : has_successor(plan[i], plan);
    // Only the swarm knows which routes conflict.
    if (sender == Sender::kClient && !step.goes_first) {
      StackSteps others = steps;
      others.erase(others.begin() + static_cast<ptrdiff_t>(i));
      TRY(const Plan tried, preview_steps(ctx.client, stack, others, options, sender));
      step.goes_first = !check_nothing_is_rejected(tried);
    }
    if (step.goes_first) TRYV(check_has_no_anonymous_volume(ctx, step.name));
  }
  return {};
}

}  // namespace panal::compose
