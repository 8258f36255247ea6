#include "cli/service/stall_detector.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("stall detector: an unschedulable task ends the wait after the monitor and grace periods") {
  using State = client::TaskInfo::State;
  const client::ServiceInfo service;
  const std::vector<client::TaskInfo> tasks = {
      {.desired_state = State::kRunning,
       .state = State::kPending,
       .error = "no suitable node (ports)",
       .scheduling_failure = client::TaskInfo::SchedulingFailure::kTransient}};
  StallDetector detector;
  CHECK(detector.observe(service, tasks, false, WallTime(0s)).empty());
  CHECK(detector.observe(service, tasks, false, WallTime(14s)).empty());
  CHECK(detector.observe(service, tasks, false, WallTime(15s)) == "no suitable node (ports)");
}

TEST_CASE("stall detector: a blocked update ends the wait although no task is pending") {
  client::ServiceInfo service;
  service.update_state = client::ServiceInfo::UpdateState::kUpdating;
  service.update_message = "update in progress; waiting: no suitable node";
  StallDetector detector;
  CHECK(detector.observe(service, {}, true, WallTime(0s)).empty());
  CHECK(detector.observe(service, {}, true, WallTime(15s)) == "no suitable node");
}

TEST_CASE("stall detector: only failures since the start of the wait count") {
  using State = client::TaskInfo::State;
  const client::ServiceInfo service;
  std::vector<client::TaskInfo> tasks = {{.desired_state = State::kRunning, .state = State::kStarting}};
  const auto add_failure = [&tasks] {
    tasks.push_back({.id = std::to_string(tasks.size()), .state = State::kFailed, .error = "exit 1"});
  };
  StallDetector detector;
  for (int i = 0; i < 3; ++i) add_failure();
  CHECK(detector.observe(service, tasks, false, WallTime(0s)).empty());
  for (int i = 0; i < 2; ++i) add_failure();
  CHECK(detector.observe(service, tasks, false, WallTime(1s)).empty());
  add_failure();
  CHECK(detector.observe(service, tasks, false, WallTime(2s)) == "exit 1");
}

}  // namespace panal::cli
