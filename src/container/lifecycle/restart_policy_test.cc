#include "container/lifecycle/restart_policy.h"

#include <doctest/doctest.h>

#include "model/container_record_json.h"

namespace panal {

static Container exited_container(const std::string& policy, DesiredState desired_state, int exit_code = 1) {
  Container c;
  c.state.phase = Phase::kExited;
  c.state.started_at = WallTime(Duration(1));
  c.state.exit_code = exit_code;
  c.host.restart_policy.name = policy;
  c.desired_state = desired_state;
  return c;
}

TEST_CASE("restart policy: which containers restart after an exit") {
  for (const DesiredState desired_state :
       {DesiredState::kNone, DesiredState::kRunning, DesiredState::kStopped, DesiredState::kRestart,
        DesiredState::kRemoved}) {
    CAPTURE(name_of(desired_state));
    CHECK(!should_restart(exited_container("no", desired_state), Trigger::kExit));
    for (const char* policy : {"always", "unless-stopped", "on-failure"})
      CHECK(should_restart(exited_container(policy, desired_state), Trigger::kExit) ==
            (desired_state == DesiredState::kRunning));
  }
  CHECK(!should_restart(exited_container("on-failure", DesiredState::kRunning, 0), Trigger::kExit));
  CHECK(should_restart(exited_container("always", DesiredState::kRunning, 0), Trigger::kExit));
}

TEST_CASE("restart policy: which containers start with the daemon") {
  CHECK(should_restart(exited_container("always", DesiredState::kStopped), Trigger::kDaemonStart));
  CHECK(!should_restart(exited_container("unless-stopped", DesiredState::kStopped), Trigger::kDaemonStart));
  CHECK(!should_restart(exited_container("on-failure", DesiredState::kStopped), Trigger::kDaemonStart));
  CHECK(should_restart(exited_container("unless-stopped", DesiredState::kRunning), Trigger::kDaemonStart));
  CHECK(!should_restart(exited_container("no", DesiredState::kRunning), Trigger::kDaemonStart));
  for (const char* policy : {"no", "always", "unless-stopped", "on-failure"}) {
    CHECK_MESSAGE(should_restart(exited_container(policy, DesiredState::kRestart), Trigger::kDaemonStart),
                  "an interrupted restart");
    CHECK(!should_restart(exited_container(policy, DesiredState::kRemoved), Trigger::kDaemonStart));
  }
  Container never_started = exited_container("always", DesiredState::kNone);
  never_started.state.started_at = {};
  CHECK(!should_restart(never_started, Trigger::kDaemonStart));
}

TEST_CASE("restart policy: on-failure limits retries and treats an interrupted run as failed") {
  Container c = exited_container("on-failure", DesiredState::kRunning);
  c.host.restart_policy.maximum_retry_count = 2;
  c.restart_count = 1;
  CHECK(should_restart(c, Trigger::kExit));
  c.restart_count = 2;
  CHECK(!should_restart(c, Trigger::kExit));
  Container interrupted = exited_container("on-failure", DesiredState::kRunning, 0);
  interrupted.state.interrupted = true;
  CHECK(should_restart(interrupted, Trigger::kDaemonStart));
}

TEST_CASE("restart policy: only restarts after a real exit are counted") {
  Container c = exited_container("always", DesiredState::kRunning);
  apply_restart_policy(c, Trigger::kExit);
  CHECK(c.state.phase == Phase::kRestarting);
  CHECK(c.restart_count == 1);
  c.state.interrupted = true;
  apply_restart_policy(c, Trigger::kDaemonStart);
  CHECK(c.restart_count == 1);
  c = exited_container("no", DesiredState::kRestart);
  apply_restart_policy(c, Trigger::kExit);
  CHECK(c.state.phase == Phase::kExited);
  CHECK(c.desired_state == DesiredState::kRestart);
  apply_restart_policy(c, Trigger::kDaemonStart);
  CHECK(c.state.phase == Phase::kRestarting);
  CHECK(c.desired_state == DesiredState::kRunning);
  CHECK(c.restart_count == 0);
}

TEST_CASE("restart policy: a swarm task never restarts") {
  Container task = exited_container("always", DesiredState::kRunning);
  task.managed_by_swarm = true;
  for (const DesiredState desired_state :
       {DesiredState::kRunning, DesiredState::kRestart, DesiredState::kStopped}) {
    task.desired_state = desired_state;
    CHECK(!should_restart(task, Trigger::kExit));
    CHECK(!should_restart(task, Trigger::kDaemonStart));
  }
}

TEST_CASE("start dependencies: shared namespaces and links on the default bridge") {
  Container c;
  c.host.network_mode = "container:vpn";
  c.host.pid_mode = "container:vpn";
  c.host.ipc_mode = "container:shm";
  CHECK(start_dependencies(c) == std::vector<std::string>{"vpn", "shm"});
  c = {};
  c.host.links = {"/db:/web/database"};
  c.host.network_mode = "bridge";
  CHECK(start_dependencies(c) == std::vector<std::string>{"db"});
  CHECK(namespace_dependencies(c).empty());
  c.host.network_mode = "mine";
  CHECK(start_dependencies(c).empty());
}

TEST_CASE("container records: the desired state is compatible with older releases") {
  const auto read = [](const std::string& json) { return decode_json<Container>(json).value(); };
  const std::string started_at = R"("StartedAt":1000)";
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"created"}})").desired_state == DesiredState::kNone);
  CHECK(read(R"({"StoppedByUser":true,"State":{"Phase":"exited",)" + started_at + "}}").desired_state ==
        DesiredState::kStopped);
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"exited",)" + started_at + "}}").desired_state ==
        DesiredState::kRunning);
  // After a manual restart, these releases kept the earlier stop in the record.
  CHECK(read(R"({"StoppedByUser":true,"State":{"Phase":"running",)" + started_at + "}}").desired_state ==
        DesiredState::kRunning);
  CHECK(read(R"({"StoppedByUser":false,"State":{"Phase":"removing"}})").desired_state ==
        DesiredState::kRemoved);
  for (const DesiredState desired_state :
       {DesiredState::kNone, DesiredState::kRunning, DesiredState::kStopped, DesiredState::kRestart,
        DesiredState::kRemoved}) {
    Container c;
    c.desired_state = desired_state;
    const std::string row = encode_json(c);
    CHECK(read(row).desired_state == desired_state);
    CHECK(row.contains(R"("StoppedByUser":true)") == (desired_state == DesiredState::kStopped));
  }
}

}  // namespace panal
