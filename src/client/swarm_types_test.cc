#include "client/swarm_types.h"

#include <doctest/doctest.h>

namespace panal::client {

TEST_CASE("swarm types: a service keeps the fields of its spec that the client does not know") {
  const ServiceInfo service = ServiceInfo::decode(*parse_json(R"({
    "ID": "s", "Version": {"Index": 12},
    "Spec": {"Name": "web", "Mode": {"Replicated": {"Replicas": 0}}, "Future": [1]},
    "UpdateStatus": {"State": "rollback_paused"}
  })"));
  CHECK(service.version == "12");
  CHECK(service.name == "web");
  CHECK(service.spec.contains("Future"));
  CHECK(service.typed_spec.replicas == 0);
  CHECK(service.update_state == ServiceInfo::UpdateState::kRollbackPaused);
  CHECK(service.update_monitor().count() == 5'000'000'000);
}

TEST_CASE("swarm types: states from a newer daemon decode as unknown") {
  const Json json = *parse_json(R"({"UpdateStatus": {"State": "new"}, "Status": {"State": "frozen"}})");
  CHECK(ServiceInfo::decode(json).update_state == ServiceInfo::UpdateState::kUnknown);
  CHECK(TaskInfo::decode(json).state == TaskInfo::State::kUnknown);
}

TEST_CASE("swarm types: each task state has its API name") {
  for (const auto state : {TaskInfo::State::kNew, TaskInfo::State::kRunning, TaskInfo::State::kOrphaned})
    CHECK(TaskInfo::decode(JsonObject{{"DesiredState", task_state_name(state)}}).desired_state == state);
  CHECK(std::string(task_state_name(TaskInfo::State::kRunning)) == "running");
  CHECK(std::string(task_state_name(TaskInfo::State::kOrphaned)) == "orphaned");
}

}  // namespace panal::client
