#include "cli/service/stall_detector.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("stall detector: an unschedulable task ends the wait after the monitor and grace periods") {
  using State = client::TaskInfo::State;
  ServiceSnapshot snapshot;
  snapshot.tasks.push_back({.desired_state = State::kRunning,
                            .state = State::kPending,
                            .error = "no suitable node (ports)",
                            .scheduling_failure = client::TaskInfo::SchedulingFailure::kTransient});
  StallDetector detector(WaitRules::kStrict);
  CHECK(detector.observe(snapshot, false, MonoTime(0s)).reason.empty());
  CHECK(detector.observe(snapshot, false, MonoTime(14s)).reason.empty());
  CHECK(detector.observe(snapshot, false, MonoTime(15s)).reason == "no suitable node (ports)");

  StallDetector for_compose(WaitRules::kCompose);
  CHECK(for_compose.observe(snapshot, false, MonoTime(0s)).reason.empty());
  CHECK(for_compose.observe(snapshot, false, MonoTime(59s)).reason.empty());
  CHECK(for_compose.observe(snapshot, false, MonoTime(60s)).lacks_node);
}

TEST_CASE("stall detector: a blocked update ends the wait although no task is pending") {
  ServiceSnapshot snapshot;
  snapshot.service.update_state = client::ServiceInfo::UpdateState::kUpdating;
  snapshot.service.update_message = "update in progress; waiting: no suitable node";
  StallDetector detector(WaitRules::kStrict);
  CHECK(detector.observe(snapshot, true, MonoTime(0s)).reason.empty());
  CHECK(detector.observe(snapshot, true, MonoTime(15s)).reason == "no suitable node");
}

TEST_CASE("stall detector: only failures since the start of the wait count, also after they are pruned") {
  using State = client::TaskInfo::State;
  ServiceSnapshot snapshot;
  snapshot.tasks.push_back({.desired_state = State::kRunning, .state = State::kStarting});
  int count = 0;
  const auto add_failure = [&] {
    snapshot.tasks.push_back({.id = std::to_string(++count), .state = State::kFailed, .error = "exit 1"});
  };
  StallDetector detector(WaitRules::kStrict);
  for (int i = 0; i < 3; ++i) add_failure();
  CHECK(detector.observe(snapshot, false, MonoTime(0s)).reason.empty());
  for (int i = 0; i < 2; ++i) add_failure();
  CHECK(detector.observe(snapshot, false, MonoTime(1s)).reason.empty());
  snapshot.tasks.resize(1);
  add_failure();
  CHECK(detector.observe(snapshot, false, MonoTime(2s)).reason == "exit 1");
}

TEST_CASE("stall detector: each wait that the daemon reports has a deadline, unless it makes progress") {
  using State = client::TaskInfo::State;
  ServiceSnapshot snapshot;
  snapshot.tasks.push_back({.desired_state = State::kRunning, .state = State::kPreparing});
  snapshot.verdict = WorkloadVerdict();
  snapshot.verdict->state = WorkloadState::kWaiting;
  snapshot.verdict->message = "waiting";
  StallDetector detector(WaitRules::kStrict);
  const auto gives_up_at = [&](Duration time) {
    return !detector.observe(snapshot, false, MonoTime(time)).reason.empty();
  };

  snapshot.verdict->reason = WorkloadReason::kAddress;
  CHECK(!gives_up_at(0s));
  CHECK(!gives_up_at(74s));
  CHECK(gives_up_at(75s));

  snapshot.verdict->reason = WorkloadReason::kSlowStart;
  CHECK(!gives_up_at(1h));
  CHECK(!gives_up_at(2h));

  snapshot.verdict->reason = WorkloadReason::kVolume;
  CHECK(!gives_up_at(3h));
  snapshot.volume_progress = "1GB of 9GB";
  CHECK(!gives_up_at(4h));
  CHECK(gives_up_at(5h));
}

TEST_CASE("stall detector: an exit with code 0 counts only if it is early and the task must keep running") {
  using State = client::TaskInfo::State;
  ServiceSnapshot snapshot;
  snapshot.service.typed_spec.task.restart.condition = RestartCondition::kAny;
  const auto gives_up_after_runs_of = [&](Duration run) {
    StallDetector detector(WaitRules::kStrict);
    Stall stall;
    for (const char* id : {"a", "b", "c"}) {
      snapshot.tasks = {client::TaskInfo{.id = id, .state = State::kRunning, .state_changed = WallTime(1h)}};
      (void)detector.observe(snapshot, true, MonoTime(0s));
      snapshot.tasks[0].state = State::kComplete;
      snapshot.tasks[0].state_changed = WallTime(1h + run);
      stall = detector.observe(snapshot, false, MonoTime(0s));
    }
    return stall.reason.starts_with("its tasks keep exiting with code 0");
  };
  CHECK(gives_up_after_runs_of(1s));
  CHECK(!gives_up_after_runs_of(1min));
  snapshot.service.typed_spec.task.restart.condition = RestartCondition::kOnFailure;
  CHECK(!gives_up_after_runs_of(1s));
}

}  // namespace panal::cli
