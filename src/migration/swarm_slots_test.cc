#include "migration/swarm_slots.h"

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
}

}  // namespace panal::migration
