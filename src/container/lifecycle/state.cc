#include "container/lifecycle/state.h"

#include <array>

#include "base/check.h"

namespace panal::lifecycle {

State state_of(const Container& c, const Memory& memory) {
  if (memory.removed) return State::kRemoved;
  if (memory.activity == Activity::kStarting) return State::kStarting;
  if (memory.activity == Activity::kExiting) return State::kExiting;
  if (memory.activity == Activity::kRemoving) return State::kRemoving;
  switch (c.state.phase) {
    case Phase::kCreated:
      return State::kCreated;
    case Phase::kRunning:
      return memory.stopping ? State::kStopping : State::kRunning;
    case Phase::kPaused:
      return State::kPaused;
    case Phase::kRestarting:
      return State::kRestarting;
    case Phase::kRemoving:
      return State::kRemoving;
    case Phase::kExited:
      return State::kExited;
    case Phase::kDead:
      return State::kDead;
  }
  CHECK(false);
}

std::string_view state_name(State state) {
  static constexpr std::array kNames = {"created",    "starting", "running",  "paused", "stopping", "exiting",
                                        "restarting", "exited",   "removing", "dead",   "removed"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace panal::lifecycle

namespace panal {

Duration startup_grace_left(const Container& c, WallTime now) {
  constexpr Duration kGracePeriod = 100ms;
  const Duration age = now - c.state.started_at;
  if (!is_running(c.state.phase) || age < Duration{0} || age >= kGracePeriod) return Duration{0};
  return kGracePeriod - age;
}

Error not_running_error(const Container& c) {
  return {Code::kConflict, "container " + c.id + " is not running"};
}

Error restarting_error(const Container& c) {
  return {Code::kConflict, "Container " + c.id + " is restarting, wait until the container is running"};
}

Result<> check_not_finished_task(const Container& c) {
  // A failed first start leaves the phase "created", but records an error.
  const bool never_started = c.state.phase == Phase::kCreated && c.state.error.empty();
  if (!c.managed_by_swarm || is_up(c.state.phase) || never_started) return {};
  return fail(
      Code::kConflict,
      "container " + c.name +
          " belonged to a service task and is not started again: the swarm replaces stopped tasks; to "
          "restart the service, run \"docker service update --force\"");
}

Result<> check_can_exec(const Container& c) {
  if (c.state.phase == Phase::kPaused)
    return fail(Code::kConflict, "Container " + c.name + " is paused, unpause the container before exec");
  if (c.state.phase == Phase::kRestarting) return fail(restarting_error(c));
  if (c.state.phase != Phase::kRunning) return fail(not_running_error(c));
  return {};
}

Result<> check_not_paused_for_attach(const Container& c) {
  if (c.state.phase != Phase::kPaused) return {};
  return fail(Code::kConflict, "container " + c.id + " is paused, unpause the container before attach");
}

}  // namespace panal
