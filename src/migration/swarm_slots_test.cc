#include "migration/swarm_slots.h"

#include "migration/obstacles.h"

namespace panal::migration {

TEST_CASE("migration slots: a task must return to the node with its data") {
  const auto list = [](std::string_view text) { return parse_json(text).value().as_array(); };
  SwarmInventory swarm;
  swarm.nodes = list(R"([{"ID": "a"}, {"ID": "b"}])");
  swarm.services = list(R"([{"ID": "s", "Spec": {"Name": "db", "Mode": {"Replicated": {"Replicas": 1}},
      "TaskTemplate": {"ContainerSpec": {"Mounts": [{"Type": "volume", "Source": "data"}]}}}}])");
  swarm.tasks = list(R"([{"ServiceID": "s", "Slot": 1, "NodeID": "a", "Status": {"State": "running"}}])");
  CHECK(find_misplaced_services(swarm, {{"db", Placement{"b"}}}).size() == 1);
  CHECK(find_misplaced_services(swarm, {{"db", Placement{"a"}}}).empty());
  CHECK(find_misplaced_services(swarm, {{"db", Placement{""}}}).empty());

  Journal without_constraints;
  without_constraints.placements["s"] = {"b"};
  without_constraints.availability["a"] = "active";
  CHECK(find_moved_services(without_constraints, swarm).empty());
  swarm.services[0].as_object()["PreviousSpec"] = JsonObject{{"Name", "db"}};
  CHECK(find_moved_services(without_constraints, swarm).size() == 1);
  swarm.nodes.pop_back();
  CHECK(find_placements(swarm).empty());
  CHECK(find_moved_services(without_constraints, swarm).size() == 1);
}

TEST_CASE("migration slots: the node of another slot does not have a slot's data") {
  const auto count_faults = [](const std::string& source, const Placement& wanted) {
    const auto list = [](std::string_view text) { return parse_json(text).value().as_array(); };
    SwarmInventory swarm;
    swarm.nodes = list(R"([{"ID": "a"}, {"ID": "b"}])");
    swarm.services = list(R"([{"ID": "s", "Spec": {"Name": "db", "Mode": {"Replicated": {"Replicas": 3}},
        "TaskTemplate": {"ContainerSpec": {"Mounts": [{"Type": "volume", "Source": ")" +
                          source + R"("}]}}}}])");
    swarm.tasks = list(R"([{"ServiceID": "s", "Slot": 1, "NodeID": "a", "Status": {"State": "running"}},
        {"ServiceID": "s", "Slot": 2, "NodeID": "b", "Status": {"State": "running"}},
        {"ServiceID": "s", "Slot": 3, "NodeID": "b", "Status": {"State": "running"}}])");
    return find_misplaced_services(swarm, {{"db", wanted}}).size();
  };
  CHECK(count_faults("data", {"a", "b", "c"}) == 1);
  CHECK(count_faults("data", {"b", "a", "b"}) == 0);
  CHECK(count_faults("data-{{.Task.Slot}}", {"b", "a", "b"}) == 2);
  CHECK(count_faults("data-{{.Task.Slot}}", {"a", "b", "b"}) == 0);
}

}  // namespace panal::migration
