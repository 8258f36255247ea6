// Tests that services which share a `local` volume run on one node, or that a warning says why they do not.
#include "model/stack.h"
#include "swarm/scheduler/volume_warnings.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/testing/leaving_data_test.h"
#include "swarm/verdict/reported_facts.h"

namespace panal {
namespace {

// Three empty nodes, and the specs of a stack that does not exist yet.
struct SharingCluster : test::Cluster {
  ReportedFacts reports;
  std::vector<ServiceSpec> specs;

  SharingCluster() {
    facts = &reports;
    for (const char* node : {"a", "b", "c"}) {
      add_node(node);
      reports.record(node, {});
    }
    add_spec("web", {"media"});
    add_spec("worker", {"media"});
  }
  void add_spec(const std::string& name, const std::vector<std::string>& volumes) {
    ServiceSpec& spec = specs.emplace_back(make_spec(name, 1));
    spec.labels[kStackLabel] = "shop";
    for (const std::string& volume : volumes) {
      Mount& mount = spec.task.container.mounts.emplace_back();
      mount.type = "volume";
      mount.source = volume;
      mount.target = "/" + volume;
    }
  }
  // Returns the warnings that contain `text`.
  std::vector<std::string> deploy(const std::string& text = "will be split") {
    std::vector<std::string> found;
    for (const ServiceSpec& spec : specs) {
      for (const std::string& warning : local_volume_warnings(store, spec))
        if (warning.contains(text)) found.push_back(warning);
      if (store.service("service-" + spec.name))
        update("service-" + spec.name, spec);
      else
        add_service(spec);
    }
    advance(1min);
    return found;
  }
  std::set<std::string> used_nodes() const {
    REQUIRE(running("").size() == specs.size());
    std::set<std::string> nodes;
    for (const ClusterTask& task : running("")) nodes.insert(task.node_id);
    return nodes;
  }
};

}  // namespace

TEST_CASE("shared volumes: the services start on one node, and leave it together") {
  SharingCluster c;
  SUBCASE("two services") {}
  SUBCASE("a third one links two volumes") {
    c.add_spec("db", {"rows"});
    c.add_spec("zip", {"rows", "media"});
  }
  CHECK(c.deploy().empty());
  REQUIRE(c.used_nodes().size() == 1);
  for (const ClusterTask& task : c.running("")) CHECK(task.volume_warning.empty());

  c.is_image_prefetched = [](const ClusterTask&) { return true; };
  c.set_availability(*c.used_nodes().begin(), Availability::kDrain);
  c.advance(1min);
  CHECK(c.running("").empty());
  test::settle_leaving_data(c);
  CHECK(c.used_nodes().size() == 1);
}

TEST_CASE("shared volumes: the first service starts where the others can follow") {
  SharingCluster c;
  SUBCASE("a constraint") { c.specs[1].task.placement.constraints = {"node.hostname==c"}; }
  SUBCASE("a reservation") {
    Node node = c.store.nodes.at("c");
    node.description.memory_bytes = 16LL << 30;
    c.put(Kind::kNode, node);
    for (ServiceSpec& spec : c.specs) spec.task.reservations.memory_bytes = 6LL << 30;
  }
  CHECK(c.deploy().empty());
  CHECK(c.used_nodes() == std::set<std::string>{"c"});
}

TEST_CASE("shared volumes: services that fit on no common node run apart, with a warning") {
  SharingCluster c;
  for (ServiceSpec& spec : c.specs) spec.task.reservations.memory_bytes = 6LL << 30;
  c.deploy();
  CHECK(c.used_nodes().size() == 2);
  CHECK(c.running("service-worker").at(0).volume_warning.starts_with("data left on a: volume media"));
  CHECK(c.deploy().size() == 1);
}

TEST_CASE("shared volumes: each deployment says once that the data will be split") {
  SharingCluster c;
  c.add_spec("zip", {"media"});
  SUBCASE("constraints that conflict") {
    c.specs[0].task.placement.constraints = {"node.hostname==a"};
    c.specs[1].task.placement.constraints = {"node.hostname==b"};
  }
  SUBCASE("replicas") { c.specs[0].replicas = 2; }
  SUBCASE("a global service") { c.specs[1].mode = ServiceMode::kGlobal; }
  CHECK(c.deploy().size() == 1);
  CHECK(c.deploy().size() == 1);
}

TEST_CASE("shared volumes: copies that are meant to differ get no warning") {
  SharingCluster c;
  c.specs[0].replicas = 2;
  SUBCASE("the label none") { c.specs[0].labels[kVolumeAffinityLabel] = "none"; }
  SUBCASE("the replicas of one service") { c.specs.pop_back(); }
  SUBCASE("a network file system") {
    for (ServiceSpec& spec : c.specs) spec.task.container.mounts[0].driver_options["device"] = ":/export";
  }
  SUBCASE("all replicas are on one node") { c.specs[0].task.placement.constraints = {"node.hostname==b"}; }
  CHECK(c.deploy().empty());
}

TEST_CASE("shared volumes: replicas with a volume each get a warning") {
  SharingCluster c;
  c.add_spec("db", {"rows-{{.Task.Slot}}"});
  CHECK(c.deploy("do not follow").empty());
  c.specs.back().replicas = 3;
  CHECK(c.deploy("do not follow").size() == 1);
}

TEST_CASE("shared volumes: a deployment names each volume that stays on a node once") {
  SharingCluster c;
  c.add_spec("zip", {"media", "rows"});
  for (int deployment = 0; deployment < 2; ++deployment) {
    const std::vector<std::string> warnings = c.deploy("on one node,");
    REQUIRE(warnings.size() == 2);
    CHECK(warnings[0].starts_with("service web keeps volume media on"));
    CHECK(warnings[1].starts_with("service zip keeps volume rows on"));
  }
}

}  // namespace panal
