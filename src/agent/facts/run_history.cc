#include "agent/facts/run_history.h"

#include <algorithm>
#include <utility>

#include "swarm/spec/restart_policy.h"

namespace panal {

// After this many short runs in a row, a crash loop counts as a fast one, however it began.
static constexpr uint32_t kFastLoopRuns = 3;

static bool passes_health_check(const ContainerState& state) {
  return state.health.empty() || state.health == "healthy";
}

void RunHistory::observe(const Container& c, const lifecycle::Memory& memory, MonoTime now,
                         WallTime wall_now) {
  const ContainerState& state = c.state;
  // A start command resets the restart count, and an automatic restart after a failure has increased it.
  const bool is_started_by_person =
      c.restart_count == 0 && (is_up(state.phase) || memory.activity == lifecycle::Activity::kStarting);
  if (is_started_by_person) failures_ = 0;

  if (is_up(state.phase)) {
    if (!up_since_ || begun_run_ != state.started_at) begin_run(c, now, wall_now);
    observe_run(c, memory, now);
    return;
  }

  up_since_.reset();
  ready_since_.reset();
  // A failed start has replaced the exit code of the run before it.
  if (std::exchange(ended_run_, state.started_at) != state.started_at && state.error.empty()) end_run(c);
  if (state.phase != Phase::kRestarting && c.desired_state != DesiredState::kRestart) is_unhealthy_ = false;
}

// The run may have begun under an earlier daemon. Its times become monotonic here, so that a later step of
// the wall clock has no effect.
void RunHistory::begin_run(const Container& c, MonoTime now, WallTime wall_now) {
  const auto monotonic = [&](WallTime time) { return now - std::max<Duration>(wall_now - time, 0s); };
  begun_run_ = c.state.started_at;
  up_since_ = monotonic(c.state.started_at);
  paused_since_.reset();

  // The record does not say when the container became healthy, but it has the latest probes.
  WallTime ready_at = c.state.started_at;
  for (const HealthResult& probe : c.state.health_log)
    if (probe.exit_code != 0) ready_at = probe.end;
  ready_since_ = monotonic(ready_at);
}

void RunHistory::observe_run(const Container& c, const lifecycle::Memory& memory, MonoTime now) {
  awaits_health_ = c.state.health == "starting";
  if (!awaits_health_ && now - *up_since_ >= recovery_time()) failures_ = 0;

  if (passes_health_check(c.state)) {
    is_unhealthy_ = false;
    ready_since_ = ready_since_.value_or(now);
  } else {
    // A container that is shutting down may fail its probes.
    if (c.state.health == "unhealthy" && !memory.stopping) is_unhealthy_ = true;
    ready_since_.reset();
  }

  // A paused container cannot open its ports, so that time is no uptime.
  if (c.state.phase == Phase::kPaused) {
    paused_since_ = paused_since_.value_or(now);
  } else if (paused_since_) {
    if (ready_since_) ready_since_ = std::min(now, *ready_since_ + (now - *paused_since_));
    paused_since_.reset();
  }
}

void RunHistory::end_run(const Container& c) {
  const ContainerState& state = c.state;
  exit_code_ = state.exit_code;
  // The record also has the flag if the kernel has killed another process than init.
  is_out_of_memory_ = state.oom_killed && state.exit_code != 0;
  if (state.interrupted || c.desired_state != DesiredState::kRunning) return;

  // A command that returns at once and is restarted is in a crash loop, whatever its exit code.
  const bool has_succeeded = state.exit_code == 0 && (state.phase != Phase::kRestarting || was_stable_run(c));
  const Duration run_time = state.finished_at - state.started_at;
  const bool has_lasted = run_time >= kStableRun && !awaits_health_;
  short_runs_ = run_time < kLastingRunTime ? std::min(short_runs_ + 1, kFastLoopRuns) : 0;
  failures_ = has_succeeded || has_lasted ? 0 : std::min(failures_ + 1, kMaxFailureCount);
}

// Returns how long a run must last to end the series of failures. A minute proves nothing if a recent failed
// run has lasted as long. Unlike for a task, one such run is evidence, because end_run() ignores those that a
// reboot has ended.
Duration RunHistory::recovery_time() const {
  return short_runs_ >= std::min(failures_, kFastLoopRuns) ? kLastingRunTime : kStableRun;
}

std::optional<MonoTime> RunHistory::next_change() const {
  if (failures_ == 0 || !up_since_ || awaits_health_) return std::nullopt;
  return *up_since_ + recovery_time();
}

}  // namespace panal
