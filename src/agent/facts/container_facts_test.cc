#include "agent/facts/container_facts.h"

#include <doctest/doctest.h>

#include "container/lifecycle/state_machine.h"

namespace panal {
namespace {

// A container that the real state machine drives, and that is observed after each input.
struct ObservedRuns {
  Container c;
  lifecycle::Memory memory;
  RunHistory history;
  Duration clock = 1h;

  explicit ObservedRuns(const std::string& policy) {
    c.id = "id";
    c.name = "web";
    c.host.restart_policy.name = policy;
  }
  void join_project(const std::string& one_off = "False") {
    c.config.labels = {{"com.docker.compose.project", "shop"},
                       {"com.docker.compose.service", "web"},
                       {"com.docker.compose.oneoff", one_off}};
  }

  void pass(Duration duration) {
    clock += duration;
    history.observe(c, memory, MonoTime(clock), WallTime(clock));
  }
  void input(const lifecycle::Input& next_input) {
    const auto transition =
        lifecycle::next(c, memory, next_input, {.now = WallTime(clock), .boot_id = "boot"});
    REQUIRE(transition.has_value());
    if (transition->record) lifecycle::copy_status(c, *transition->record);
    memory = transition->memory;
    pass(1ms);
  }
  void start(lifecycle::StartCause cause = lifecycle::StartCause::kStartCommand) {
    input(lifecycle::StartRequested{cause});
    input(lifecycle::SetupDone{c.state});
    input(lifecycle::ProcessStarted{});
  }
  void fail_to_start(lifecycle::StartCause cause) {
    input(lifecycle::StartRequested{cause});
    input(lifecycle::StartFailed{c.state, Error{Code::kConflict, "port is already allocated"}});
  }
  void exit_with(int code) {
    input(lifecycle::Exited{.exit_code = code});
    input(lifecycle::TornDown{});
  }
  void crash_after(Duration run_time, int code) {
    pass(run_time);
    exit_with(code);
    start(lifecycle::StartCause::kRestartPolicy);
  }
  void probe(int code) { input(lifecycle::HealthProbed{{WallTime(clock), WallTime(clock), code, ""}}); }
  void restart_daemon() {
    memory = {};
    history = {};
    pass(1s);
  }
  void reboot() {
    input(lifecycle::Exited{.exit_code = 255, .trigger = Trigger::kDaemonStart, .lost_in_reboot = true});
    input(lifecycle::TornDown{});
    restart_daemon();
  }

  std::optional<ContainerFacts> facts() const { return make_container_facts(c, memory, history, {}); }
  std::string status() const { return facts() ? std::string(name_of(facts()->status)) : "omitted"; }
};

}  // namespace

TEST_CASE("container facts: a wait for data is a failed start, and one for a dependency is not") {
  ObservedRuns web("always");
  web.start();
  web.reboot();
  web.memory.hold = {lifecycle::HoldReason::kDependency, "it waits for db"};
  CHECK(web.status() == "starting");
  web.memory.hold = {lifecycle::HoldReason::kData, "it waits for a disk", "/mnt/disk"};
  CHECK(web.status() == "not-started");
  CHECK(web.facts()->start_error == "it waits for a disk");
  CHECK(web.facts()->awaited_mount == "/mnt/disk");
}

TEST_CASE("container facts: a crash loop has steady facts until a run has lasted") {
  ObservedRuns web("always");
  web.start();
  for (uint32_t failures = 1; failures <= kMaxFailureCount; ++failures) {
    CHECK(web.status() == "running");
    web.crash_after(20s, 3);
    CHECK(web.facts()->failures == failures);
  }
  const ContainerFacts steady = web.facts().value();
  CHECK(web.status() == "restarting");
  CHECK(steady.exit_code == 3);
  web.pass(20s);
  web.exit_with(3);
  CHECK(web.facts().value() == steady);
  web.start(lifecycle::StartCause::kRestartPolicy);
  CHECK(web.facts().value() == steady);

  web.pass(web.history.next_change().value() - MonoTime(web.clock));
  CHECK(web.status() == "running");
  CHECK(web.facts()->failures == 0);
  CHECK_FALSE(web.history.next_change().has_value());
}

TEST_CASE("container facts: exit code 0 is a failure only if it comes at once and causes a restart") {
  ObservedRuns periodic("always");
  periodic.start();
  periodic.crash_after(1s, 0);
  CHECK(periodic.facts()->failures == 1);
  periodic.pass(15s);
  periodic.exit_with(0);
  CHECK(periodic.facts()->failures == 0);
  CHECK(periodic.status() == "running");

  ObservedRuns job("on-failure");
  job.start();
  job.exit_with(0);
  CHECK(job.status() == "exited");
  CHECK(job.facts()->failures == 0);
}

TEST_CASE("container facts: a stop, a kill and a power loss are no failures, also for the next daemon") {
  ObservedRuns web("no");
  web.join_project();
  web.start();
  web.input(lifecycle::StopRequested{});
  CHECK(web.status() == "stopped");
  web.exit_with(143);
  web.restart_daemon();
  CHECK(web.status() == "stopped");

  web.start();
  web.input(lifecycle::KillRequested{"TERM"});
  CHECK(web.status() == "running");
  web.exit_with(143);
  CHECK(web.status() == "stopped");

  web.start();
  web.reboot();
  CHECK(web.status() == "stopped");

  web.start();
  web.exit_with(143);
  CHECK(web.status() == "exited");
  web.c.state.boot_id.clear();  // As after a migration from Docker.
  CHECK(web.status() == "stopped");
}

TEST_CASE("container facts: a start by a person begins a new count, and never looks like an exit") {
  ObservedRuns web("unless-stopped");
  web.start();
  for (uint32_t i = 0; i < kMaxFailureCount; ++i) web.crash_after(1s, 1);
  web.input(lifecycle::StopRequested{});
  web.exit_with(143);
  CHECK(web.facts()->failures == 0);
  web.input(lifecycle::StartRequested{});
  CHECK(web.status() == "starting");
  CHECK(web.facts()->failures == 0);
  web.input(lifecycle::SetupDone{web.c.state});
  CHECK(web.status() == "running");
}

TEST_CASE("container facts: a container that cannot start after a boot has its error until it is stopped") {
  ObservedRuns web("always");
  web.start();
  web.reboot();
  web.fail_to_start(lifecycle::StartCause::kRestartPolicy);
  CHECK(web.status() == "not-started");
  CHECK(web.facts()->start_error == "port is already allocated");
  web.input(lifecycle::StopRequested{});
  CHECK(web.status() == "stopped");
}

TEST_CASE("container facts: an unhealthy container stays unhealthy across a restart") {
  ObservedRuns web("no");
  web.c.config.healthcheck = HealthConfig{.test = {"CMD", "probe"}, .retries = 1};
  web.start();
  CHECK(web.status() == "starting");
  web.probe(1);
  web.input(lifecycle::StopRequested{lifecycle::StopCause::kRestartCommand});
  web.exit_with(143);
  CHECK(web.status() == "unhealthy");
  web.start(lifecycle::StartCause::kRestartCommand);
  CHECK(web.status() == "unhealthy");
  web.probe(0);
  CHECK(web.status() == "running");

  web.input(lifecycle::StopRequested{lifecycle::StopCause::kRestartCommand});
  web.probe(1);
  web.exit_with(143);
  web.start(lifecycle::StartCause::kRestartCommand);
  CHECK(web.status() == "starting");
}

TEST_CASE("container facts: containers that nothing expects to run are left out") {
  ObservedRuns one_off("no");
  one_off.join_project("True");
  CHECK(one_off.status() == "omitted");
  one_off.start();
  CHECK(one_off.facts()->project.empty());
  one_off.exit_with(1);
  CHECK(one_off.status() == "omitted");

  ObservedRuns remnant("always");
  remnant.fail_to_start(lifecycle::StartCause::kStartCommand);
  CHECK(remnant.status() == "omitted");
  remnant.join_project();
  CHECK(remnant.status() == "not-started");
  remnant.c.managed_by_swarm = true;
  CHECK(remnant.status() == "omitted");
}

TEST_CASE("container facts: the uptime begins when the container is healthy, and excludes pauses") {
  ObservedRuns web("always");
  web.c.config.healthcheck = HealthConfig{.test = {"CMD", "probe"}};
  const auto uptime = [&web] { return (MonoTime(web.clock) - web.history.ready_since().value()) / 1s; };
  web.start();
  web.pass(100s);
  web.probe(1);
  CHECK_FALSE(web.history.ready_since().has_value());
  web.probe(0);
  web.pass(40s);
  CHECK(uptime() == 40);
  web.restart_daemon();
  CHECK(uptime() == 41);

  web.input(lifecycle::Frozen{});
  web.pass(1h);
  web.input(lifecycle::Unfrozen{});
  CHECK(uptime() == 41);
}

TEST_CASE(
    "container facts: a container that can forward in the kernel, or has its own runtime, may hide sockets") {
  Container c;
  c.host.runtime = "runc";
  CHECK_FALSE(may_hide_sockets(c));
  for (const char* capability : {"NET_ADMIN", "CAP_NET_ADMIN", "ALL"}) {
    c.host.cap_add = {capability};
    CHECK(may_hide_sockets(c));
  }
  c.host.cap_drop = {"NET_ADMIN"};
  CHECK_FALSE(may_hide_sockets(c));
  c.host.privileged = true;
  CHECK(may_hide_sockets(c));
  c.host.privileged = false;
  c.host.runtime = "runsc";
  CHECK(may_hide_sockets(c));
}

TEST_CASE("container facts: a slow crash loop is steady, and a fast one ends after a minute") {
  ObservedRuns web("always");
  web.start();
  for (uint32_t i = 0; i < kMaxFailureCount; ++i) web.crash_after(65s, 137);
  web.pass(4min);
  CHECK(web.status() == "restarting");
  web.pass(61s);
  CHECK(web.facts()->failures == 0);

  web.crash_after(1s, 1);
  web.crash_after(2min, 1);
  for (int i = 0; i < 3; ++i) web.crash_after(1s, 1);
  CHECK(web.facts()->failures == 4);
  web.pass(61s);
  CHECK(web.facts()->failures == 0);
}

TEST_CASE("container facts: a run that never becomes healthy does not end a crash loop") {
  ObservedRuns web("always");
  web.c.config.healthcheck = HealthConfig{.test = {"CMD", "probe"}};
  web.start();
  for (int i = 0; i < 3; ++i) web.crash_after(10min, 1);
  web.pass(10min);
  CHECK(web.facts()->failures == 3);
  CHECK_FALSE(web.history.next_change().has_value());
  web.probe(0);
  CHECK(web.facts()->failures == 0);
}

}  // namespace panal
