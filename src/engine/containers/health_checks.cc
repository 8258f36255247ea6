#include "engine/containers/health_checks.h"

#include "container/lifecycle/health.h"

namespace panal {

Task<void> HealthChecks::probe_loop(LivePtr live, Report report) {
  // The next run has its own loop.
  const uint64_t run = live->exit_count;
  const auto is_current = [&] { return live->exit_count == run && !live->removed && !stop_.is_cancelled(); };
  while (is_current()) {
    const Duration delay = next_health_check_delay(live->record, loop_.wall_now());
    co_await live->changed.wait_until(loop_, std::not_fn(is_current), delay, &stop_);
    // A paused container skips this probe, and the loop waits for the next one.
    if (!is_current() || live->record.state.phase != Phase::kRunning) continue;

    // A probe that a commit or a backup has frozen may time out after the pause.
    bool was_interrupted = false;
    CancelToken probe_ended;
    const auto watch = [&]() -> Task<void> {
      const auto is_copied = [&] {
        return live->record.state.phase == Phase::kPaused && live->record.paused_for_commit;
      };
      was_interrupted = co_await live->changed.wait_until(loop_, is_copied, std::nullopt, &probe_ended);
    };
    Scope scope;
    scope.spawn(watch());
    HealthResult result = co_await probe(live);
    probe_ended.cancel();
    co_await scope.join();
    if (is_current() && (result.exit_code == 0 || !was_interrupted)) co_await report(live, std::move(result));
  }
}

Task<HealthResult> HealthChecks::probe(LivePtr live) {
  ExecConfig config;
  config.cmd = health_check_command(live->record.config);
  const uint64_t run = live->exit_count;
  HealthResult result;
  Result<Execs::ProbeResult> outcome;
  // That a container is fenced or paused says nothing about its health, so the probe is repeated until the
  // container is no longer frozen.
  const auto was_frozen = [&] {
    return !outcome && (outcome.error().is(kContainerFenced) || live->record.state.phase == Phase::kPaused);
  };
  do {
    // `outcome` starts out as a success, so only a repeated probe waits.
    if (!outcome) co_await live->changed.wait(loop_, next_health_check_delay(live->record, loop_.wall_now()));
    result.start = loop_.wall_now();
    outcome = co_await execs_.run_internal_command(live, config, health_check_timeout(live->record));
  } while (was_frozen() && live->exit_count == run && !stop_.is_cancelled());
  result.end = loop_.wall_now();
  // As in Docker, -1 means that the probe could not run or has timed out.
  result.exit_code = outcome ? outcome->exit_code : -1;
  result.output = outcome ? outcome->output : outcome.error().message;
  co_return result;
}

}  // namespace panal
