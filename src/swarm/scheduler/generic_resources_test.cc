#include "swarm/scheduler/generic_resources.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

using Resources = std::vector<GenericResource>;

TEST_CASE("generic resources are either counted or named") {
  CHECK(parse_generic_resources({"disk=4", "gpu=A", " gpu = B "}).value() ==
        Resources{{"disk", "", 4}, {"gpu", "A", 0}, {"gpu", "B", 0}});
  for (const std::vector<std::string>& invalid : std::vector<std::vector<std::string>>{
           {"gpu"}, {"=1"}, {"gpu="}, {"gpu=-1"}, {"gpu=a=b"}, {"gpu=1", "gpu=A"}, {"gpu=A", "gpu=A"}})
    CHECK(parse_generic_resources(invalid).error().message.starts_with("could not parse GenericResource: "));
}

TEST_CASE("a claimed resource is not available to other tasks") {
  const Resources all{{"disk", "", 4}, {"gpu", "A", 0}, {"gpu", "B", 0}};
  const auto claimed = select_resources(all, {{"gpu", "", 1}, {"disk", "", 3}});
  REQUIRE(claimed.has_value());
  CHECK(*claimed == Resources{{"gpu", "A", 0}, {"disk", "", 3}});
  const Resources remaining = subtract_resources(all, *claimed);
  CHECK(remaining == Resources{{"disk", "", 1}, {"gpu", "B", 0}});
  CHECK(!select_resources(remaining, {{"gpu", "", 2}}));
  CHECK(!select_resources(remaining, {{"disk", "", 2}}));
  CHECK(!select_resources(remaining, {{"tape", "", 1}}));
  CHECK(select_resources(remaining, {}).value().empty());
}

TEST_CASE("tasks are scheduled on nodes with their resources, or stay pending") {
  test::Cluster c;
  c.add_node("n1");
  c.add_node("n2");
  Node gpu_node = c.store.nodes["n2"];
  gpu_node.description.generic_resources = {{"gpu", "A", 0}, {"gpu", "B", 0}};
  c.put(Kind::kNode, gpu_node);
  ServiceSpec spec = c.make_spec("train", 3);
  spec.task.reservations.generic = {{"gpu", "", 1}};
  c.add_service(std::move(spec));
  c.settle();
  std::set<std::string> names;
  int waiting = 0;
  for (const auto& [id, t] : c.store.tasks) {
    if (t.node_id.empty()) {
      ++waiting;
      CHECK(t.status.error.contains("insufficient resources"));
      continue;
    }
    CHECK(t.node_id == "n2");
    REQUIRE(t.generic_resources.size() == 1);
    names.insert(t.generic_resources[0].name);
  }
  CHECK(waiting == 1);
  CHECK(names == std::set<std::string>{"A", "B"});
}

TEST_CASE("a generic resource can be reserved by its name") {
  const std::vector<GenericResource> free = {{"gpu", "A", 0}, {"gpu", "B", 0}};
  CHECK(select_resources(free, {free[1]}) == std::vector{free[1]});
  CHECK(!select_resources(free, {{"gpu", "C", 0}}));
  CHECK(select_resources(free, {{"gpu", "", 1}, free[0]}) == std::vector{free[1], free[0]});
  CHECK(!select_resources(free, {free[0], {"gpu", "", 2}}));
  CHECK(!select_resources(subtract_resources(free, {free[1]}), {free[1]}));
}

}  // namespace panal
