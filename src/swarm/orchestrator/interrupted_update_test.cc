#include "swarm/testing/fake_cluster_test.h"

namespace panal {

TEST_CASE("an update evaluates the successor of a task that a power cut or a shutdown has ended") {
  // Returns the state of the update, first after the successor has started, and then after its monitor
  // period.
  const auto interrupt = [](TaskState state, Duration outage, RestartCondition condition) {
    test::Cluster c;
    c.add_node("a");
    ServiceSpec spec = c.make_spec("web", 1);
    spec.update = {.monitor = 60'000'000'000};
    spec.task.restart.delay = 1'000'000'000;
    const std::string id = c.add_service(spec);
    c.settle();
    spec.task.container.image += "+";
    spec.task.restart.condition = condition;
    c.update(id, spec);
    c.advance(1s);
    ClusterTask task = c.running(id).at(0);
    c.now += outage;
    task.status = {.state = state, .time = c.now, .failure_cause = FailureCause::kStopped};
    c.put(Kind::kTask, task);
    c.advance(5s);
    const std::string watched = c.update_state(id);
    c.advance(2min);
    return watched + " " + c.update_state(id);
  };
  CHECK(interrupt(TaskState::kFailed, 1s, RestartCondition::kAny) == "updating completed");
  CHECK(interrupt(TaskState::kComplete, 1s, RestartCondition::kAny) == "updating completed");
  // The outage is no time for which the task has run.
  CHECK(interrupt(TaskState::kFailed, 1h, RestartCondition::kAny) == "updating completed");
  CHECK(interrupt(TaskState::kFailed, 1s, RestartCondition::kNone) == "paused paused");
}

}  // namespace panal
