#include "cli/service/failures.h"

#include <doctest/doctest.h>

#include "base/text.h"

namespace panal::cli {

static client::TaskInfo task_created_at(Duration time, client::TaskInfo::State state) {
  return {.id = std::to_string(time / 1s),
          .slot = 1,
          .created = WallTime(time),
          .state = state,
          .state_changed = WallTime(time + 1s)};
}

TEST_CASE("failures: a series ends at a task that did not fail, and a recovered slot has none") {
  using State = client::TaskInfo::State;
  client::ServiceInfo service;
  service.typed_spec.replicas = 1;
  const std::vector tasks = {task_created_at(50s, State::kRunning), task_created_at(10s, State::kFailed),
                             task_created_at(20s, State::kShutdown), task_created_at(40s, State::kFailed),
                             task_created_at(30s, State::kRejected)};
  const FailureSeries series = find_failure_series(service, tasks, WallTime(45s));
  REQUIRE(series.latest != nullptr);
  CHECK(series.first->id == "30");
  CHECK(series.latest->id == "40");
  CHECK(find_failure_series(service, tasks, WallTime(60s)).latest == nullptr);
}

TEST_CASE("failures: the last lines are bounded and safe for a terminal") {
  LastLines tail;
  for (int i = 0; i < 20; ++i) tail.feed(std::to_string(i) + "\r\n");
  tail.feed("\x1b[2J");
  tail.feed("x\n" + std::string(499, 'a') + "\xc3\xa9" + std::string(9000, 'b'));
  const std::vector<std::string> lines = tail.lines();
  REQUIRE(lines.size() == 10);
  CHECK(lines[0] == "12");
  CHECK(lines[8] == "\\x1b[2Jx");
  CHECK(lines[9] == std::string(499, 'a') + "...");
}

TEST_CASE("failures: the first one is shown only if it differs") {
  const TaskFailure first{
      .task = {.id = "a", .error = "exit 1"}, .name = "web.1", .node = "n1", .lines = {"x"}};
  TaskFailure latest = first;
  latest.task.id = "b";
  CHECK(join(format_failures(first, latest), "\n") == "Task web.1 (b) failed on n1: exit 1\n  | x");
  latest.lines.clear();
  CHECK(join(format_failures(first, latest), "\n") ==
        "First, task web.1 (a) failed on n1: exit 1\n  | x\nMost recently, task web.1 (b) failed on n1: exit "
        "1");
}

}  // namespace panal::cli
