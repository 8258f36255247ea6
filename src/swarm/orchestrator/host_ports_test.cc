// Start-first updates of services that publish a port in host mode.
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static ServiceSpec with_host_port(Cluster& c, const std::string& name, uint64_t replicas, uint32_t port) {
  ServiceSpec s = c.make_spec(name, replicas);
  s.ports = {{"", "tcp", PublishMode::kHost, 80, port}};
  s.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  return s;
}

TEST_CASE("host ports: start-first stops the old task first if it holds the port") {
  for (const ServiceMode mode : {ServiceMode::kGlobal, ServiceMode::kReplicated}) {
    Cluster c;
    c.add_node("a");
    c.add_node("b");
    ServiceSpec s = with_host_port(c, "web", 2, 8179);
    s.mode = mode;
    const auto id = c.add_service(s);
    c.settle();
    c.on_write = [&](const Store&) { CHECK(!c.running(id).empty()); };
    s.task.container.image = "image:2";
    c.update(id, s);
    c.settle();
    CHECK(c.update_state(id) == "completed");
    REQUIRE(c.running(id).size() == 2);
    for (const auto& task : c.running(id)) CHECK(task.spec.container.image == "image:2");
  }
}

TEST_CASE("host ports: start-first uses a free node if there is one") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = with_host_port(c, "web", 1, 8179);
  const auto id = c.add_service(s);
  c.settle();
  c.on_write = [&](const Store&) { CHECK(!c.running(id).empty()); };
  s.task.container.image = "image:2";
  c.update(id, s);
  c.settle();
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("host ports: start-first keeps the old task if stopping it would not help") {
  for (const bool lacks_memory : {true, false}) {
    Cluster c;
    c.add_node("a");
    c.add_service(with_host_port(c, "other", 1, 9000));
    ServiceSpec s = with_host_port(c, "web", 1, 8179);
    const auto id = c.add_service(s);
    c.settle();
    const std::string old = c.running(id).at(0).meta.id;
    if (lacks_memory)
      s.task.reservations.memory_bytes = 1LL << 40;
    else
      s.ports.push_back({"", "tcp", PublishMode::kHost, 81, 9000});
    c.update(id, s);
    c.settle();
    REQUIRE(c.running(id).size() == 1);
    CHECK(c.running(id)[0].meta.id == old);
    CHECK(c.running(id)[0].serving);
  }
}

}  // namespace panal
