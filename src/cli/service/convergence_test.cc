#include "cli/service/convergence.h"

#include <doctest/doctest.h>

namespace panal::cli {

static constexpr WaitPolicy kServingWait{.rules = WaitRules::kStrict, .goal = WaitGoal::kServing};

static ServiceSnapshot snapshot_with_running_task() {
  using State = client::TaskInfo::State;
  ServiceSnapshot snapshot;
  snapshot.service.name = "web";
  snapshot.service.typed_spec.replicas = 1;
  snapshot.tasks.push_back({.id = "a",
                            .slot = 1,
                            .created = WallTime(90s),
                            .desired_state = State::kRunning,
                            .state = State::kRunning,
                            .state_changed = WallTime(100s)});
  return snapshot;
}

static bool has_wait_phase(ConvergenceTracker& tracker, const ServiceSnapshot& snapshot, Duration time,
                           WaitPhase phase) {
  return tracker.observe(snapshot, MonoTime(time)).phase == phase;
}

TEST_CASE("convergence: the monitor period begins again for a task that was replaced between two polls") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  ConvergenceTracker tracker(kServingWait);
  CHECK(has_wait_phase(tracker, snapshot, 0s, WaitPhase::kVerifying));
  snapshot.tasks[0].id = "b";
  CHECK(tracker.observe(snapshot, MonoTime(2s)).has_lost_task);
  CHECK(has_wait_phase(tracker, snapshot, 5s, WaitPhase::kVerifying));
  CHECK(has_wait_phase(tracker, snapshot, 10s, WaitPhase::kConverged));
}

TEST_CASE("convergence: the time that the tasks ran before the wait counts, on the leader's clock") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  ConvergenceTracker tracker(kServingWait);
  snapshot.leader_time = WallTime(104s);
  CHECK(has_wait_phase(tracker, snapshot, 1h, WaitPhase::kVerifying));
  snapshot.leader_time = WallTime(105s);
  CHECK(has_wait_phase(tracker, snapshot, 1h, WaitPhase::kConverged));
}

TEST_CASE("convergence: a global service whose task has failed is not complete") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  snapshot.service.typed_spec.mode = ServiceMode::kGlobal;
  snapshot.leader_time = WallTime(1h);
  snapshot.tasks[0].desired_state = client::TaskInfo::State::kShutdown;
  snapshot.tasks[0].state = client::TaskInfo::State::kFailed;
  ConvergenceTracker tracker(kServingWait);
  CHECK(has_wait_phase(tracker, snapshot, 0s, WaitPhase::kIncomplete));
}

TEST_CASE("convergence: only a suspected port delays the wait, and a closed one fails it") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  snapshot.leader_time = WallTime(1h);
  snapshot.verdict = WorkloadVerdict();
  snapshot.verdict->state = WorkloadState::kStarting;
  ConvergenceTracker tracker(kServingWait);
  CHECK(has_wait_phase(tracker, snapshot, 0s, WaitPhase::kConverged));

  snapshot.verdict->reason = WorkloadReason::kPortClosed;
  snapshot.verdict->message = "nothing listens";
  CHECK(tracker.observe(snapshot, MonoTime(1s)).warning == "waiting for service web: nothing listens");
  CHECK(tracker.observe(snapshot, MonoTime(2s)).warning.empty());
  CHECK(has_wait_phase(tracker, snapshot, 3s, WaitPhase::kPortClosed));
  snapshot.verdict->state = WorkloadState::kFailing;
  CHECK(tracker.observe(snapshot, MonoTime(30s)).error == "service web is not reachable: nothing listens");

  ConvergenceTracker plain{WaitPolicy()};
  CHECK(has_wait_phase(plain, snapshot, 0s, WaitPhase::kConverged));
  snapshot.service.update_state = client::ServiceInfo::UpdateState::kRollbackCompleted;
  CHECK(has_wait_phase(tracker, snapshot, 31s, WaitPhase::kRolledBack));
}

TEST_CASE("convergence: a failure reopens a converged service, and a finished run does not") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  snapshot.leader_time = WallTime(1h);
  snapshot.tasks[0].volume_warning = "data left on node1";
  ConvergenceTracker tracker(kServingWait);
  const WaitStatus converged = tracker.observe(snapshot, MonoTime(0s));
  CHECK(converged.can_reopen);
  CHECK(converged.warning == "service web: data left on node1");
  CHECK(tracker.observe(snapshot, MonoTime(1s)).warning.empty());

  SUBCASE("the task fails") {
    snapshot.tasks[0].state = client::TaskInfo::State::kFailed;
    CHECK(has_wait_phase(tracker, snapshot, 2s, WaitPhase::kIncomplete));
  }
  SUBCASE("the task completes") {
    snapshot.tasks[0].state = client::TaskInfo::State::kComplete;
    CHECK(has_wait_phase(tracker, snapshot, 2s, WaitPhase::kConverged));
    CHECK(has_wait_phase(tracker, snapshot, 1h, WaitPhase::kConverged));
  }
}

TEST_CASE("convergence: a crash loop that the daemon reports lasts until the task recovers or fails") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  snapshot.leader_time = WallTime(110s);
  snapshot.verdict = WorkloadVerdict();
  snapshot.verdict->state = WorkloadState::kFailing;
  snapshot.verdict->reason = WorkloadReason::kCrashLoop;
  ConvergenceTracker tracker(kServingWait);
  CHECK(has_wait_phase(tracker, snapshot, 0s, WaitPhase::kVerifying));

  SUBCASE("it recovers") {
    snapshot.verdict = WorkloadVerdict();
    snapshot.verdict->state = WorkloadState::kWorking;
    CHECK(has_wait_phase(tracker, snapshot, 1s, WaitPhase::kConverged));
  }
  SUBCASE("it is a slow loop") {
    CHECK(has_wait_phase(tracker, snapshot, 2min, WaitPhase::kVerifying));
    CHECK(has_wait_phase(tracker, snapshot, 5min, WaitPhase::kConverged));
  }
  SUBCASE("it fails again") {
    snapshot.tasks[0].state = client::TaskInfo::State::kFailed;
    CHECK(has_wait_phase(tracker, snapshot, 1s, WaitPhase::kFailed));
  }
}

TEST_CASE("convergence: an unknown state delays a strict wait, and fails it after a deadline") {
  ServiceSnapshot snapshot = snapshot_with_running_task();
  snapshot.leader_time = WallTime(1h);
  snapshot.verdict = WorkloadVerdict();
  snapshot.verdict->message = "no leader";
  ConvergenceTracker tracker(kServingWait);
  CHECK(has_wait_phase(tracker, snapshot, 0s, WaitPhase::kPortClosed));
  CHECK(tracker.observe(snapshot, MonoTime(10s)).warning == "waiting for service web: no leader");

  SUBCASE("it becomes known") {
    snapshot.verdict->state = WorkloadState::kWorking;
    CHECK(has_wait_phase(tracker, snapshot, 11s, WaitPhase::kConverged));
  }
  SUBCASE("it stays unknown") {
    CHECK(tracker.observe(snapshot, MonoTime(2min)).error ==
          "cannot verify that service web is reachable: no leader");
  }
}

}  // namespace panal::cli
