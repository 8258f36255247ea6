#include "swarm/orchestrator/stale_devices.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

// Connects /dev/stick to the node with this device number. An empty number disconnects it.
static void connect_stick(test::Cluster& c, const std::string& node_id, const std::string& number) {
  Node node = c.store.nodes.at(node_id);
  node.description.device_offer = {.patterns = {"/dev/stick"}};
  if (!number.empty()) node.description.device_offer.devices = {{"/dev/stick", {number}}};
  c.put(Kind::kNode, node);
}

TEST_CASE("devices: a task is replaced when its device returns with another number or on another node") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst}) {
    test::Cluster c;
    c.add_node("a");
    c.add_node("b");
    connect_stick(c, "a", "c 188:0");
    ServiceSpec spec = c.make_spec("zigbee", 1);
    spec.update = UpdateConfig{.order = order};
    spec.task.devices.paths = {{.path_on_host = "/dev/stick"}};
    const std::string id = c.add_service(spec);
    const auto running_task = [&] {
      c.settle();
      REQUIRE(c.running(id).size() == 1);
      return c.running(id)[0];
    };
    const std::string first = running_task().meta.id;

    connect_stick(c, "a", "");
    CHECK(running_task().meta.id == first);
    connect_stick(c, "a", "c 188:0");
    CHECK(running_task().meta.id == first);

    connect_stick(c, "a", "c 188:1");
    CHECK(running_task().devices.at(0).units == std::vector<std::string>{"c 188:1"});

    connect_stick(c, "a", "");
    connect_stick(c, "b", "c 188:0");
    c.settle_now();
    CHECK(c.count_on("a", id) == 1);
    CHECK(running_task().node_id == "b");
  }
}

}  // namespace panal
