#include "container/lifecycle/state_machine.h"

#include <algorithm>

#include "container/lifecycle/health.h"
#include "container/signals.h"
#include "io/runtime.h"

namespace panal::lifecycle {

namespace {

constexpr int kSigkill = 9;
constexpr int kSigterm = 15;
constexpr Duration kKillTimeout = 10s;

// A shell's exit codes for a command that cannot run, and Docker's for any other failed start.
int exit_code_of_failed_start(const Error& error) {
  if (error.is(kCommandNotFound)) return 127;
  return error.is(kCommandNotExecutable) ? 126 : 128;
}

std::string stop_signal_of(const Container& c) {
  return c.config.stop_signal.empty() ? "SIGTERM" : c.config.stop_signal;
}

// Builds the transition for one input. Each on() handles one input: edit() changes the stored record,
// memory() holds the state that is not stored, and then() appends an action. The phase is the record's
// status, and the state refines it with the memory. `exit_count` identifies the current run.
class Step {
 public:
  Step(const Container& c, const Memory& memory, const Context& context)
      : stored_(c), context_(context), out_{.memory = memory} {}

  Result<> on(const StartRequested& input);
  Result<> on(const SetupDone& input);
  Result<> on(const ProcessStarted&);
  Result<> on(const StartFailed& input);
  Result<> on(const StopRequested& input);
  Result<> on(const StopTimedOut&);
  Result<> on(const KillRequested& input);
  Result<> on(const NamespacesReplaced& input);
  Result<> on(const PauseRequested& input);
  Result<> on(const Frozen&);
  Result<> on(const UnpauseRequested&);
  Result<> on(const Unfrozen& input);
  Result<> on(const Exited& input);
  Result<> on(const TornDown& input);
  Result<> on(const OomKilled&);
  Result<> on(const HealthProbed& input);
  Result<> on(const RemoveRequested& input);
  Result<> on(const RemovalStarted& input);
  Result<> on(const Deleted&);
  Result<> on(const DeletionFailed&);
  Result<> on(const FoundRunning& input);
  Result<> on(const FoundStopped&);

  Transition finish() && { return std::move(out_); }

 private:
  // The record and the state, including the changes of this step.
  const Container& record() const { return out_.record ? *out_.record : stored_; }
  Phase phase() const { return record().state.phase; }
  State state() const { return state_of(record(), out_.memory); }
  Memory& memory() { return out_.memory; }

  // Returns the record for changing. All changes of a step share one write, of the strongest kind requested.
  Container& edit(Write write = Write::kImmediate) {
    if (!out_.record) out_.record = stored_;
    out_.write = std::max(out_.write, write);
    return *out_.record;
  }
  void then(Action action) { out_.actions.push_back(std::move(action)); }

  void set_desired_state(DesiredState desired);
  void await_exit_after_sigkill(const std::string& command);
  void send_signal(SendSignal action);
  void schedule_restart();
  void begin_removal(bool volumes, Leftovers leftovers);

  const Container& stored_;
  const Context& context_;
  Transition out_;
};

// Records what the command has requested. If a restart policy reads that after a reboot, the command also
// waits for a sync.
void Step::set_desired_state(DesiredState desired) {
  edit().desired_state = desired;
  out_.sync = restarts_after_reboot(stored_);
}

// Adds a wait for the current run's exit, which fails after kKillTimeout. `command` is "stop" or "kill", for
// the error message.
void Step::await_exit_after_sigkill(const std::string& command) {
  const Error error{Code::kTimeout, "cannot " + command + " container: " + stored_.id +
                                        ": tried to kill container, but did not receive an exit event"};
  then(AwaitExit{memory().exit_count, kKillTimeout, error});
}

void Step::schedule_restart() {
  Duration& backoff = memory().backoff;
  backoff = next_restart_backoff(backoff);
  then(ScheduleRestart{backoff});
}

// Marks the container as being removed and adds the deletion. `volumes` includes its anonymous volumes. The
// write is not required, because a removal must be able to free space on a full disk.
void Step::begin_removal(bool volumes, Leftovers leftovers) {
  set_desired_state(DesiredState::kRemoved);
  edit().state.phase = Phase::kRemoving;
  edit().remove_volumes = volumes;
  memory().activity = Activity::kRemoving;
  then(CancelRestart{});
  then(Delete{leftovers});
}

// Adds the signal and its "kill" event. No action that suspends may come between the two, or "die" could be
// emitted before "kill".
void Step::send_signal(SendSignal action) {
  then(action);
  then(Emit{"kill", {{"signal", std::to_string(action.signal)}}});
}

// Starting.

Result<> Step::on(const StartRequested& input) {
  const bool by_policy = input.cause == StartCause::kRestartPolicy;
  // A command has stopped, started or removed the container since the restart was scheduled.
  if (by_policy && (state() != State::kRestarting || context_.exiting)) return {};
  // Only `docker start` needs this check: `docker restart` makes it before its stop, and no restart policy
  // applies to a swarm task.
  if (input.cause == StartCause::kStartCommand) TRYV(check_not_finished_task(stored_));
  if (state() == State::kRemoved) return fail(Code::kNotFound, "No such container: " + stored_.id);
  if (state() == State::kPaused)
    return fail(Code::kConflict, "cannot start a paused container, try unpause instead");
  if (is_active(state())) return fail(Code::kNotModified, "container already started");
  if (is_marked_for_removal(state()))
    return fail(Code::kConflict, "container is marked for removal and cannot be started");

  const DesiredState desired = stored_.desired_state;
  memory().activity = Activity::kStarting;
  memory().resuming = false;
  memory().start_cause = input.cause;
  memory().desired_before_start = desired;
  // A start that the restart policy did not cause resets the backoff and the restart count.
  if (!by_policy) {
    memory().backoff = Duration{0};
    if (stored_.restart_count != 0) edit(Write::kDelayed).restart_count = 0;
    // SetupDone sets the desired state in any case. Setting it now lets the sync overlap with the setup.
    const bool was_stopped = desired == DesiredState::kNone || desired == DesiredState::kStopped;
    if (was_stopped && restarts_after_reboot(stored_)) set_desired_state(DesiredState::kRunning);
  }
  then(CancelRestart{});
  then(SetUp{});
  return {};
}

// Records the new run and then starts its process. From this write on, the next daemon adopts the run, even
// if this one dies before the process starts.
Result<> Step::on(const SetupDone& input) {
  Container& c = edit(Write::kRequired);
  c.desired_state = DesiredState::kRunning;
  c.state = input.state;
  c.state.phase = Phase::kRunning;
  c.state.started_at = context_.now;
  c.state.boot_id = context_.boot_id;
  c.state.exit_code = 0;
  c.state.error.clear();
  c.state.oom_killed = false;
  c.state.interrupted = false;
  c.state.was_lost = false;
  c.state.health = has_health_check(c) ? "starting" : "";
  c.state.health_failures = 0;
  c.state.health_log.clear();
  then(StartProcess{});
  return {};
}

Result<> Step::on(const ProcessStarted&) {
  memory().activity = Activity::kNone;
  // After a power loss, "on-failure" restarts an interrupted run, but not a container whose record still
  // shows a successful exit. The start must therefore be on disk, unless the policy caused it: that record
  // already shows a failure.
  out_.sync = memory().start_cause != StartCause::kRestartPolicy && is_durable(stored_) &&
              stored_.host.restart_policy.name == "on-failure";
  then(Emit{"start"});
  then(NotifyWaiters{});
  then(AnnounceStart{});
  if (has_health_check(stored_)) then(StartHealthChecks{});
  return {};
}

// A failed automatic restart is retried according to the policy, and so is a failed `docker restart` of a
// running container. After any other failure, the container returns to its previous state. An --rm container
// is removed after any failed start.
Result<> Step::on(const StartFailed& input) {
  const bool was_restart =
      input.state.phase == Phase::kRestarting || memory().desired_before_start == DesiredState::kRestart;
  memory().activity = Activity::kNone;
  Container& c = edit();
  c.state = input.state;
  c.state.pid = 0;
  c.state.pid_start = 0;
  c.state.exit_code = exit_code_of_failed_start(input.error);
  c.state.error = input.error.message;
  c.desired_state = was_restart ? DesiredState::kRunning : memory().desired_before_start;
  if (was_restart) apply_restart_policy(c, Trigger::kExit);

  then(NotifyWaiters{});
  if (phase() == Phase::kRestarting) schedule_restart();
  if (c.host.auto_remove) {
    ++memory().exit_count;  // `docker run --rm` waits for an exit
    begin_removal(/*volumes=*/true, input.leftovers);
  }
  return {};
}

// Stopping.

Result<> Step::on(const StopRequested& input) {
  // A pending restart is stored, so that an --rm container is not removed, and the next daemon starts the
  // container if this one dies.
  std::optional<DesiredState> desired;
  if (input.cause == StopCause::kRestartCommand) desired = DesiredState::kRestart;
  // A shutdown keeps the desired state, so that the next daemon applies the restart policy.
  if (input.cause == StopCause::kStopCommand && !context_.stopping_containers)
    desired = DesiredState::kStopped;

  // A container that waits for its restart has no process, so a command only cancels that restart.
  if (state() == State::kRestarting && input.cause != StopCause::kInterruption) {
    edit().state.phase = Phase::kExited;
    edit().desired_state = desired.value_or(stored_.desired_state);
    out_.sync = is_durable(stored_);
    then(CancelRestart{});
    then(NotifyWaiters{});
    return {};
  }
  if (!is_active(state())) return fail(Code::kNotModified, "container already stopped");
  TRY(const int signal, parse_signal(input.signal.empty() ? stop_signal_of(stored_) : input.signal));

  if (desired) set_desired_state(*desired);
  memory().stopping = true;
  memory().interrupted |= input.cause == StopCause::kInterruption;
  // A frozen process cannot handle the signal.
  if (phase() == Phase::kPaused) then(Unfreeze{});
  // A process that has only just started may not have installed its signal handlers yet.
  if (const Duration grace = startup_grace_left(stored_, context_.now); grace > Duration{0})
    then(Sleep{grace});
  send_signal({signal});
  // The timeout defaults to Docker's 10 seconds. A negative one waits without a limit.
  AwaitExit await{.run = memory().exit_count};
  if (const int seconds = input.timeout_seconds.value_or(stored_.config.stop_timeout.value_or(10));
      seconds >= 0)
    await.timeout = std::chrono::seconds(seconds);
  then(std::move(await));
  then(Emit{"stop"});
  return {};
}

// Kills a container that has not exited within its stop timeout.
Result<> Step::on(const StopTimedOut&) {
  if (is_up(phase())) send_signal({kSigkill});      // otherwise only the teardown is outstanding
  if (phase() == Phase::kPaused) then(Unfreeze{});  // it was paused during the stop
  await_exit_after_sigkill("stop");
  return {};
}

// This goes by the phase rather than the state, so that it also reaches a process whose start is blocked.
Result<> Step::on(const KillRequested& input) {
  TRY(const int signal, parse_signal(input.signal.empty() ? "KILL" : input.signal));
  const bool terminates =
      signal == kSigkill || signal == parse_signal(stop_signal_of(stored_)).value_or(kSigterm);
  if (phase() == Phase::kRestarting) {  // there is no process to signal
    if (terminates) then(RequestStop{});
    return {};
  }
  if (!is_up(phase()))
    return fail(wrap("cannot kill container: " + stored_.name, not_running_error(stored_)));

  // SIGKILL and the stop signal count as a manual stop, so the restart policy does not undo them.
  if (terminates) set_desired_state(DesiredState::kStopped);
  // The signal must be delivered: unlike a stop, a kill reports a failure to the client.
  send_signal({.signal = signal, .must_succeed = true});
  if (terminates && phase() == Phase::kPaused) then(Unfreeze{});
  if (signal == kSigkill) await_exit_after_sigkill("kill");
  return {};
}

// The container whose namespaces this one shares has restarted. This one is stopped so that its restart
// policy moves it to the new namespaces. Without a policy, it keeps running in the old ones, as in Docker.
Result<> Step::on(const NamespacesReplaced& input) {
  // The input is outdated if it refers to an earlier run.
  if (input.run != memory().exit_count || !is_active(state()) || context_.exiting) return {};
  Container interrupted = stored_;
  interrupted.state.interrupted = true;
  if (!should_restart(interrupted, Trigger::kExit)) return {};
  return on(StopRequested{StopCause::kInterruption});
}

// Pausing.

Result<> Step::on(const PauseRequested& input) {
  if (state() == State::kPaused)
    return fail(Code::kConflict, "Container " + stored_.id + " is already paused");
  if (!is_active(state())) return fail(not_running_error(stored_));
  // A commit ends with the daemon, so the next daemon must know that it has to unpause the container.
  const bool for_commit = input.cause == PauseCause::kCommit;
  if (for_commit || stored_.paused_for_commit) edit(Write::kRequired).paused_for_commit = for_commit;
  then(Freeze{});
  return {};
}

Result<> Step::on(const Frozen&) {
  edit().state.phase = Phase::kPaused;
  then(Emit{"pause"});
  if (stored_.paused_for_commit) then(NotifyWaiters{});  // A running health check must learn of this pause.
  return {};
}

Result<> Step::on(const UnpauseRequested&) {
  if (state() != State::kPaused) return fail(Code::kConflict, "Container " + stored_.id + " is not paused");
  // The unfreeze is `requested`, so a failure is reported and a success emits "unpause".
  then(Unfreeze{.requested = true});
  return {};
}

Result<> Step::on(const Unfrozen& input) {
  if (phase() == Phase::kPaused) edit().state.phase = Phase::kRunning;  // unless it has exited meanwhile
  // A stop or a kill also unfreezes the container, but emits no "unpause" event.
  if (!input.requested) return {};
  edit().paused_for_commit = false;
  then(Emit{"unpause"});
  return {};
}

// Exiting.

// Records the exit and applies the restart policy, which may change the phase to "restarting". The restart
// itself is scheduled after the teardown. An exit counts as interrupted if a reboot, a shutdown or an
// interrupting stop has caused it.
Result<> Step::on(const Exited& input) {
  if (!is_active(state())) return {};
  // The record of an --rm container is about to be deleted, so its writes are delayed.
  const Write write = stored_.host.auto_remove ? Write::kDelayed : Write::kImmediate;
  Container& c = edit(write);
  c.state.exit_code = input.exit_code;
  c.state.finished_at = context_.now;
  c.state.interrupted = memory().interrupted || input.lost_in_reboot || context_.stopping_containers;
  c.state.was_lost = input.has_no_status;
  c.state.oom_killed |= input.oom_killed;
  c.state.pid = 0;
  c.state.pid_start = 0;
  // As in Docker, a stopped container with a health check is shown as unhealthy.
  if (!c.state.health.empty()) c.state.health = "unhealthy";
  c.state.phase = Phase::kExited;
  if (!context_.stopping_containers) apply_restart_policy(c, input.trigger);
  memory().activity = Activity::kExiting;
  memory().exiting_run = stored_.state;
  memory().resuming =
      memory().backoff == Duration{0} && (memory().interrupted || input.trigger == Trigger::kDaemonStart);
  memory().stopping = false;
  memory().interrupted = false;

  // If the record already has the flag, the event was emitted while the container was running.
  if (input.oom_killed && !stored_.state.oom_killed) then(Emit{"oom"});
  then(TearDown{write});
  return {};
}

// Clients and waiters learn of the exit only now, when its ports, addresses and mounts can be reused.
Result<> Step::on(const TornDown& input) {
  memory().activity = Activity::kNone;
  memory().exiting_run.reset();
  ++memory().exit_count;
  const ContainerState& run = stored_.state;
  then(Emit{"die",
            {{"exitCode", std::to_string(run.exit_code)},
             {"execDuration", std::to_string((run.finished_at - run.started_at) / 1s)}}});
  then(NotifyWaiters{});
  // The next daemon performs the restart or the --rm removal; see on(FoundStopped).
  if (context_.exiting) return {};
  if (was_stable_run(stored_)) memory().backoff = Duration{0};
  if (phase() == Phase::kRestarting)
    schedule_restart();
  else if (stored_.host.auto_remove && stored_.desired_state != DesiredState::kRestart)
    begin_removal(/*volumes=*/true, input.leftovers);
  return {};
}

// The container may keep running, because the killed process need not be its init.
Result<> Step::on(const OomKilled&) {
  if (phase() != Phase::kRunning || stored_.state.oom_killed) return {};
  edit().state.oom_killed = true;
  then(Emit{"oom"});
  return {};
}

Result<> Step::on(const HealthProbed& input) {
  if (!is_up(phase())) return {};
  // Only a change of status is written at once, because a write per probe would wear out flash storage.
  record_health_result(edit(Write::kLazy), input.result);
  if (record().state.health == stored_.state.health) return {};
  then(Emit{"health_status: " + edit(Write::kImmediate).state.health});
  then(NotifyWaiters{});
  return {};
}

// Removing.

// Only checks the request and cancels a pending restart. The removal itself begins with RemovalStarted.
Result<> Step::on(const RemoveRequested& input) {
  const auto refuse = [this](const std::string& reason) {
    return fail(Code::kConflict, "cannot remove container \"/" + stored_.name + "\": container is " + reason);
  };
  if (phase() == Phase::kRemoving)
    return fail(Code::kConflict, "removal of container " + stored_.id + " is already in progress");
  if (!input.force && phase() == Phase::kPaused) return refuse("paused and must be unpaused first");
  if (!input.force && is_running(phase()))
    return refuse(std::string(name_of(phase())) + ": stop the container before removing or force remove");
  then(CancelRestart{});
  return {};
}

Result<> Step::on(const RemovalStarted& input) {
  if (state() == State::kRemoved) return {};  // by --rm or a concurrent request
  if (is_active(state()))
    return fail(Code::kConflict, "cannot remove container \"/" + stored_.name +
                                     "\": it was restarted during the removal; stop it first");
  begin_removal(input.volumes, Leftovers::kUnknown);
  return {};
}

Result<> Step::on(const Deleted&) {
  memory().activity = Activity::kNone;
  memory().removed = true;
  if (stored_.remove_volumes) then(DeleteAnonymousVolumes{});
  then(Emit{"destroy"});
  then(NotifyWaiters{});
  return {};
}

Result<> Step::on(const DeletionFailed&) {
  memory().activity = Activity::kNone;
  edit().state.phase = Phase::kDead;
  then(NotifyWaiters{});
  return {};
}

// Daemon startup.

Result<> Step::on(const FoundRunning& input) {
  // The previous daemon died before `docker restart` had stopped the container. The restart is not resumed.
  if (stored_.desired_state == DesiredState::kRestart) edit().desired_state = DesiredState::kRunning;
  // The kernel's state wins, because the previous daemon may have died between the freeze and the write.
  const Phase actual = input.frozen ? Phase::kPaused : Phase::kRunning;
  if (phase() != actual) edit().state.phase = actual;
  if (has_health_check(stored_)) {
    // Only a run from an older release has no status. A known status stays, unlike in Docker, because proxies
    // would drop a container that is "starting" again.
    if (stored_.state.health.empty()) edit().state.health = "starting";
    then(StartHealthChecks{});
  }
  // The commit that paused the container has ended with the previous daemon. The unfreeze counts as
  // requested, so that it clears `paused_for_commit` and emits "unpause".
  if (input.frozen && stored_.paused_for_commit) then(Unfreeze{.requested = true});
  return {};
}

// Resumes the restart or the --rm removal that is due for a container without a process.
Result<> Step::on(const FoundStopped&) {
  if (phase() != Phase::kRestarting && should_restart(stored_, Trigger::kDaemonStart))
    apply_restart_policy(edit(), Trigger::kDaemonStart);
  memory().resuming = true;
  if (phase() == Phase::kRestarting)
    schedule_restart();
  else if (stored_.host.auto_remove && phase() == Phase::kExited)
    begin_removal(/*volumes=*/true, Leftovers::kUnknown);
  return {};
}

}  // namespace

Result<Transition> next(const Container& c, const Memory& memory, const Input& input,
                        const Context& context) {
  Step step(c, memory, context);
  TRYV(std::visit([&step](const auto& alternative) { return step.on(alternative); }, input));
  return std::move(step).finish();
}

void copy_status(Container& to, const Container& from) {
  to.state = from.state;
  to.desired_state = from.desired_state;
  to.restart_count = from.restart_count;
  to.remove_volumes = from.remove_volumes;
  to.paused_for_commit = from.paused_for_commit;
}

}  // namespace panal::lifecycle
