#include "container/lifecycle/state_machine.h"

#include <doctest/doctest.h>

#include <array>

#include "io/runtime.h"

namespace panal::lifecycle {

namespace {

// Applies transitions to one container, and describes each as "WRITE [sync]: ACTION, ACTION".
struct Subject {
  Container c;
  Memory memory;
  Context context{.now = WallTime(1000s), .boot_id = "boot"};
  Transition last;

  explicit Subject(const std::string& policy = "no") {
    c.id = "id";
    c.name = "web";
    c.host.restart_policy.name = policy;
  }

  std::string on(const Input& input) {
    static constexpr std::array kWrites = {"lazy", "delayed", "write", "required"};
    static constexpr std::array kActions = {
        "",       "notify", "schedule", "cancel", "set up", "start",     "announce", "health",        "sleep",
        "signal", "freeze", "unfreeze", "await",  "stop",   "tear down", "delete",   "delete volumes"};
    static_assert(kActions.size() == std::variant_size_v<Action>);
    const auto transition = next(c, memory, input, context);
    if (!transition) return "error: " + transition.error().message;
    last = *transition;
    if (last.record) copy_status(c, *last.record);
    memory = last.memory;
    std::string text = last.record ? kWrites.at(static_cast<size_t>(last.write)) : "-";
    text += last.sync ? " sync:" : ":";
    for (const Action& action : last.actions) {
      const auto* event = std::get_if<Emit>(&action);
      text += (text.back() == ':' ? " " : ", ") +
              (event ? "<" + event->action + ">" : kActions.at(action.index()));
    }
    return text;
  }

  std::string state() const { return std::string(state_name(state_of(c, memory))); }
  Subject& run(StartCause cause = StartCause::kStartCommand, Duration time = 1s) {
    on(StartRequested{cause});
    on(SetupDone{c.state});
    on(ProcessStarted{});
    context.now += time;
    return *this;
  }
  Subject& pause(PauseCause cause = PauseCause::kPauseCommand) {
    on(PauseRequested{cause});
    on(Frozen{});
    return *this;
  }
  std::string exit(int exit_code = 1) {
    on(Exited{exit_code});
    return on(TornDown{});
  }
  std::string fail_start(Error error = {Code::kInternal, "failed"}) {
    return on(StartFailed{c.state, std::move(error)});
  }
};

}  // namespace

TEST_CASE("lifecycle: a run is recorded before its process starts, and its exit before the teardown") {
  Subject s;
  CHECK(s.on(StartRequested{}) == "-: cancel, set up");
  CHECK(s.state() == "starting");
  CHECK(s.on(SetupDone{}) == "required: start");
  CHECK(s.on(ProcessStarted{}) == "-: <start>, notify, announce");
  CHECK(s.state() == "running");
  CHECK(s.on(Exited{3}) == "write: tear down");
  CHECK(s.state() == "exiting");
  CHECK(s.memory.exit_count == 0);
  CHECK(s.on(TornDown{}) == "-: <die>, notify");
  CHECK(s.state() == "exited");
  CHECK(s.memory.exit_count == 1);
  CHECK(s.c.state.exit_code == 3);
  CHECK(s.on(Exited{4}) == "-:");
}

TEST_CASE("lifecycle: --rm takes one write after the exit, and no sync") {
  Subject s;
  s.c.host.auto_remove = true;
  CHECK(s.run().on(Exited{}) == "delayed: tear down");
  CHECK(s.on(TornDown{}) == "write: <die>, notify, cancel, delete");
  CHECK(s.on(Deleted{}) == "-: delete volumes, <destroy>, notify");
  CHECK(s.state() == "removed");
  CHECK(s.on(StartRequested{}) == "error: No such container: id");
  CHECK(s.on(RemovalStarted{}) == "-:");
}

TEST_CASE("lifecycle: a stop stores the desired state first, and escalates to SIGKILL") {
  Subject s("always");
  CHECK(s.run().on(StopRequested{}) == "write sync: signal, <kill>, await, <stop>");
  CHECK(std::get<AwaitExit>(s.last.actions[2]).timeout == Duration(10s));
  CHECK(s.state() == "stopping");
  CHECK(s.on(StopTimedOut{}) == "-: signal, <kill>, await");
  CHECK(s.exit() == "-: <die>, notify");
  CHECK(s.on(StopRequested{}) == "error: container already stopped");

  CHECK(s.run(StartCause::kStartCommand, 10ms)
            .on(StopRequested{.timeout_seconds = -1})
            .contains("sleep, signal"));
  CHECK(!std::get<AwaitExit>(s.last.actions[3]).timeout);
}

TEST_CASE("lifecycle: the kill event always precedes the die event") {
  // The process can exit as soon as it is unfrozen.
  CHECK(Subject().run().pause().on(KillRequested{}) == "write: signal, <kill>, unfreeze, await");
  Subject s;
  s.run().on(StopRequested{});
  CHECK(s.pause().on(StopTimedOut{}) == "-: signal, <kill>, unfreeze, await");
  s.on(Exited{});
  CHECK(s.on(StopTimedOut{}) == "-: await");
  CHECK(s.on(KillRequested{}) == "error: cannot kill container: web: container id is not running");
}

TEST_CASE("lifecycle: only a terminating signal overrides the restart policy") {
  Subject s("always");
  CHECK(s.run().on(KillRequested{"HUP"}) == "-: signal, <kill>");
  CHECK(s.exit() == "-: <die>, notify, schedule");
  CHECK(s.on(KillRequested{"HUP"}) == "-:");
  CHECK(s.on(KillRequested{"TERM"}) == "-: stop");
  CHECK(s.on(StopRequested{}) == "write sync: cancel, notify");
  CHECK(s.on(StartRequested{StartCause::kRestartPolicy}) == "-:");
}

TEST_CASE("lifecycle: the backoff doubles, and a long run or a manual start resets it") {
  Subject s("always");
  s.run().exit();
  for (const Duration expected : {200ms, 400ms, 800ms}) {
    s.run(StartCause::kRestartPolicy).exit();
    CHECK(s.memory.backoff == expected);
  }
  for (int i = 0; i < 10; ++i) s.run(StartCause::kRestartPolicy).exit();
  CHECK(s.memory.backoff == 60s);
  s.run(StartCause::kRestartPolicy, 11s).exit();
  CHECK(s.memory.backoff == 100ms);

  CHECK(s.run(StartCause::kRestartPolicy).on(StartRequested{}) == "error: container already started");
  CHECK(s.c.restart_count == 15);
  s.exit();
  s.run();
  CHECK(s.c.restart_count == 0);
  CHECK(s.memory.backoff == 0s);
}

TEST_CASE("lifecycle: a failed start returns to the previous state, but a failed restart is retried") {
  Subject s("always");
  CHECK(s.on(StartRequested{}) == "write sync: cancel, set up");
  CHECK(s.fail_start() == "write: notify");
  CHECK(s.state() == "created");
  CHECK(s.c.desired_state == DesiredState::kNone);

  s.run().on(StopRequested{StopCause::kRestartCommand});
  CHECK(s.exit() == "-: <die>, notify");
  s.on(StartRequested{StartCause::kRestartCommand});
  CHECK(s.fail_start() == "write: notify, schedule");
  CHECK(s.state() == "restarting");
}

TEST_CASE("lifecycle: the exit code of a failed start follows the error's reason, not its text") {
  const auto exit_code = [](Error error) {
    Subject s;
    s.on(StartRequested{});
    s.fail_start(std::move(error));
    return s.c.state.exit_code;
  };
  CHECK(exit_code({Code::kInvalid, "", &kCommandNotFound}) == 127);
  CHECK(exit_code({Code::kInvalid, "", &kCommandNotExecutable}) == 126);
  CHECK(exit_code({Code::kNotFound, "network backend not found"}) == 128);
}

TEST_CASE("lifecycle: a shutdown leaves the restart policy to the next daemon") {
  Subject s("on-failure");
  s.run().context.stopping_containers = true;
  CHECK(s.on(StopRequested{}) == "-: signal, <kill>, await, <stop>");
  CHECK(s.exit(0) == "-: <die>, notify");
  s.context.stopping_containers = false;
  s.memory = {};
  CHECK(s.on(FoundStopped{}) == "write: schedule");
  CHECK(s.c.restart_count == 0);
}

TEST_CASE("lifecycle: a container follows the owner of its namespaces only if it has a restart policy") {
  CHECK(Subject().run().on(NamespacesReplaced{}) == "-:");
  Subject s("on-failure");
  CHECK(s.run().on(NamespacesReplaced{7}) == "-:");
  CHECK(s.on(NamespacesReplaced{0}) == "-: signal, <kill>, await, <stop>");
  CHECK(s.exit(0) == "-: <die>, notify, schedule");
}

TEST_CASE("lifecycle: the next daemon trusts the freezer, and ends the pause of a commit") {
  CHECK(Subject().run().pause().on(FoundRunning{true}) == "-:");
  CHECK(Subject().run().pause(PauseCause::kCommit).on(FoundRunning{true}) == "-: unfreeze");
  Subject s;
  CHECK(s.run().pause().on(FoundRunning{false}) == "write:");
  CHECK(s.state() == "running");
}

TEST_CASE("lifecycle: a removal needs a stopped container, and can be retried") {
  Subject s;
  CHECK(s.run().on(RemoveRequested{}).contains("container is running: stop the container"));
  CHECK(s.pause().on(RemoveRequested{}).contains("container is paused"));
  CHECK(s.on(RemovalStarted{}).contains("it was restarted during the removal"));
  s.exit();
  CHECK(s.on(RemovalStarted{}) == "write: cancel, delete");
  CHECK(s.on(RemoveRequested{true}) == "error: removal of container id is already in progress");
  CHECK(s.on(DeletionFailed{}) == "write: notify");
  CHECK(s.on(StartRequested{}) == "error: container is marked for removal and cannot be started");
  CHECK(s.on(RemovalStarted{}) == "write: cancel, delete");
  CHECK(s.on(Deleted{}) == "-: <destroy>, notify");
}

TEST_CASE("lifecycle: only a new health status is written at once, and an OOM kill is reported once") {
  Subject s;
  s.c.config.healthcheck = HealthConfig{.test = {"CMD", "true"}};
  CHECK(s.run().on(HealthProbed{}) == "write: <health_status: healthy>, notify");
  CHECK(s.on(HealthProbed{}) == "lazy:");
  CHECK(s.on(OomKilled{}) == "write: <oom>");
  CHECK(s.on(Exited{.oom_killed = true}) == "write: tear down");
  CHECK(s.on(HealthProbed{}) == "-:");
  CHECK(s.c.state.health == "unhealthy");
}

}  // namespace panal::lifecycle
