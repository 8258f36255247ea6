#include "engine/containers/restart_scheduler.h"

#include <algorithm>

#include "base/path.h"
#include "container/compose_labels.h"
#include "container/start_order.h"

namespace panal {

static constexpr Duration kDependencyTimeout = 30s;
static constexpr Duration kDependsOnTimeout = 2min;
static constexpr Duration kHoldInterval = 1s;

void RestartScheduler::schedule(const LivePtr& live, Duration delay) {
  const std::string& id = live->record.id;
  cancel(live);
  timers_[id] = host_.loop.call_after(delay, [this, id] {
    timers_.erase(id);
    if (LivePtr due = deps_.records.get(id)) scope_.spawn(restart_when_ready(std::move(due)));
  });
}

void RestartScheduler::cancel(const LivePtr& live) {
  if (const auto timer = timers_.extract(live->record.id)) host_.loop.cancel(timer.mapped());
  if (const auto wait = waits_.extract(live->record.id)) wait.mapped()->cancel();
  set_hold(*live, std::nullopt);
}

void RestartScheduler::shutdown() {
  stopping_ = true;
  for (const auto& [id, wait] : std::exchange(waits_, {})) wait->cancel();
}

void RestartScheduler::on_started(const Container& started) {
  const auto is_started = [&](const std::string& reference) {
    const auto found = deps_.records.find(reference);
    return found && (*found)->record.id == started.id;
  };
  std::vector<LivePtr> dependents;
  for (const auto& [id, timer] : timers_)
    if (LivePtr live = deps_.records.get(id);
        live && std::ranges::any_of(start_dependencies(live->record), is_started))
      dependents.push_back(std::move(live));
  for (const auto& live : dependents) {
    cancel(live);
    scope_.spawn(restart_when_ready(live));
  }
}

// Whether this is the first restart since a boot or an interruption, rather than one after the process's
// exit.
static bool is_starting_with_host(const LiveContainer& live, const std::string& boot_id) {
  const ContainerState& run = live.record.state;
  return live.memory.resuming && (run.interrupted || run.was_lost || run.boot_id != boot_id);
}

Task<void> RestartScheduler::restart_when_ready(LivePtr live) {
  if (stopping_) co_return;
  const Container& c = live->record;
  const auto cancel = waits_[c.id] = std::make_shared<CancelToken>();
  // This waits until no caller of suspend() holds the lock.
  (co_await suspension_.lock(host_.loop)).release();

  if (is_starting_with_host(*live, host_.settings.boot_id) && is_deployed(c)) {
    // Missing data is reported first, because it may need a person.
    co_await wait_for_data(live, *cancel);
    co_await wait_for_depends_on(live, *cancel);
  }
  co_await wait_for_start_dependencies(live, *cancel);
  co_await wait_for_data(live, *cancel);  // last, so that the result is current
  if (cancel->is_cancelled()) co_return;
  waits_.erase(c.id);
  co_await deps_.restart(live);
}

bool RestartScheduler::is_deployed(const Container& c) const {
  const std::string project = compose_label(c, "project");
  return is_compose_service(c) && is_valid_name(project, 1) &&
         host_.files.exists(host_.paths.data_root() + "/project-state/" + project + "/files.json");
}

void RestartScheduler::set_hold(LiveContainer& live, Hold hold) {
  if (live.memory.hold == hold) return;
  if (!hold) live.hold_ended = host_.loop.now();
  deps_.on_hold(live, std::move(hold));
}

// Returns true when it is time to check the hold again, and false if the wait is over.
Task<bool> RestartScheduler::apply_hold(LivePtr live, Hold hold, CancelToken& cancel) {
  if (cancel.is_cancelled()) co_return false;
  set_hold(*live, std::move(hold));
  if (!live->memory.hold) co_return false;
  co_return co_await sleep_unless_cancelled(host_.loop, kHoldInterval, cancel);
}

// This wait has no deadline, because a start would write to the wrong disk. A start command ends it.
Task<void> RestartScheduler::wait_for_data(LivePtr live, CancelToken& cancel) {
  while (is_deployed(live->record) && !cancel.is_cancelled())
    if (!co_await apply_hold(live, co_await deps_.disks.check(live), cancel)) co_return;
  if (!cancel.is_cancelled()) set_hold(*live, std::nullopt);
}

// Whether the container has no process, but may get one without a command.
static bool is_about_to_start(const LiveContainer& live) {
  using lifecycle::State;
  const State state = live.state();
  return !is_up(live.record.state.phase) &&
         (state == State::kExiting || state == State::kRestarting || state == State::kStarting);
}

namespace {

struct ProjectDependency {
  LivePtr live;
  bool needs_health = false;

  // The timeout counts from the end of the dependency's own wait, so a chain keeps its order. A wait for data
  // may never end, and does not stop the clock.
  bool is_awaited(MonoTime since, MonoTime now) const {
    const auto& hold = live->memory.hold;
    if (hold && hold->reason == lifecycle::HoldReason::kDependency) return true;
    if (now >= std::max(since, live->hold_ended.value_or(since)) + kDependsOnTimeout) return false;
    const ContainerState& state = live->record.state;
    const bool is_ready = !needs_health || state.health.empty() || state.health == "healthy";
    return is_up(state.phase) ? !is_ready : is_about_to_start(*live);
  }
};

}  // namespace

// Every container of a project derives the same order, so their waits form no cycle.
static std::vector<ProjectDependency> find_project_dependencies(const Records& records, const Container& c) {
  const std::string project = compose_label(c, "project");
  std::vector<const Container*> members;
  for (const auto& [id, other] : records.all())
    if (compose_label(other->record, "project") == project && is_compose_service(other->record))
      members.push_back(&other->record);
  std::vector<ProjectDependency> dependencies;
  for (const StartStep& step : plan_start_order(members))
    if (members[step.index] == &c)
      for (const auto& [index, needs_health] : step.dependencies)
        dependencies.push_back({records.get(members[index]->id), needs_health});
  return dependencies;
}

Task<void> RestartScheduler::wait_for_depends_on(LivePtr live, CancelToken& cancel) {
  const std::vector<ProjectDependency> dependencies = find_project_dependencies(deps_.records, live->record);
  const MonoTime since = host_.loop.now();
  const auto find_hold = [&]() -> Hold {
    for (const ProjectDependency& dependency : dependencies)
      if (dependency.is_awaited(since, host_.loop.now()))
        return {{lifecycle::HoldReason::kDependency, "it waits for " + dependency.live->record.name}};
    return std::nullopt;
  };
  while (co_await apply_hold(live, find_hold(), cancel)) continue;
}

// Waits for the containers without which the start would fail. The wait is limited because they may fail or
// form a cycle; the start then fails and is retried.
Task<void> RestartScheduler::wait_for_start_dependencies(LivePtr live, const CancelToken& cancel) {
  const MonoTime deadline = host_.loop.now() + kDependencyTimeout;
  for (const auto& reference : start_dependencies(live->record)) {
    while (!cancel.is_cancelled() && host_.loop.now() < deadline) {
      const LivePtr dependency = deps_.records.find(reference).value_or(nullptr);
      if (!dependency || dependency == live || !is_about_to_start(*dependency)) break;
      co_await dependency->changed.wait(host_.loop, 1s);
    }
  }
}

}  // namespace panal
