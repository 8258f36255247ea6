#include "cli/service/outcome.h"

#include <doctest/doctest.h>

namespace panal::cli {

static client::TaskInfo task_in_slot(int64_t slot, client::TaskInfo::State state, Duration created = 0s) {
  return {.id = "t", .slot = slot, .created = WallTime(created), .state = state, .error = "exit 1"};
}

TEST_CASE("final outcome: a failed task is final only if it will not be restarted") {
  using State = client::TaskInfo::State;
  client::ServiceInfo service;
  service.typed_spec.replicas = 1;
  const std::vector tasks = {task_in_slot(1, State::kFailed), task_in_slot(1, State::kFailed, 1s)};
  CHECK(!final_outcome(service, tasks).has_value());

  service.typed_spec.task.restart.max_attempts = 1;
  const auto outcome = final_outcome(service, tasks);
  REQUIRE(outcome.has_value());
  CHECK(!outcome->has_value());

  service.typed_spec.task.restart.window = Duration(1min).count();
  CHECK(!final_outcome(service, tasks).has_value());
}

TEST_CASE("final outcome: tasks that exit successfully are final once every slot has one") {
  using State = client::TaskInfo::State;
  client::ServiceInfo service;
  service.typed_spec.replicas = 2;
  service.typed_spec.task.restart.condition = RestartCondition::kOnFailure;
  CHECK(!final_outcome(service, {task_in_slot(1, State::kComplete)}).has_value());
  CHECK(!final_outcome(service, {task_in_slot(1, State::kRunning), task_in_slot(2, State::kRunning)})
             .has_value());

  const auto outcome =
      final_outcome(service, {task_in_slot(1, State::kComplete), task_in_slot(2, State::kRunning)});
  REQUIRE(outcome.has_value());
  CHECK(outcome->has_value());
}

}  // namespace panal::cli
