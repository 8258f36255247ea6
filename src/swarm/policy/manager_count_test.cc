#include "swarm/policy/manager_count.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

struct Crew : Cluster {
  explicit Crew(const std::string& wished) {
    ClusterSettings settings = store.cluster;
    settings.labels[kManagersLabel] = wished;
    put(Kind::kCluster, settings);
    for (const char* id : {"m1", "m2", "m3", "w1", "w2"}) {
      node(id);
      Node n = store.nodes.at(id);
      if (*id == 'm') {
        n.spec.role = NodeRole::kManager;
        n.raft_id = static_cast<uint64_t>(id[1]);
      }
      if (std::string(id) == "w2") n.spec.labels[kMayManageLabel] = "yes";
      put(Kind::kNode, n);
    }
  }
  /// Who is promoted joins the group, who is demoted leaves it.
  void seat() {
    for (const auto& id : {"m1", "m2", "m3", "w1", "w2"}) {
      Node n = store.nodes.at(id);
      n.raft_id = n.spec.role == NodeRole::kManager ? static_cast<uint64_t>(id[0] * 10 + id[1]) : 0;
      put(Kind::kNode, n);
    }
  }
  std::string managers() const {
    std::string out;
    for (const auto& [id, n] : store.nodes)
      if (n.spec.role == NodeRole::kManager) out += id + " ";
    return out;
  }
};

}  // namespace

TEST_CASE("a manager that is gone is replaced by a node that may manage, and is a worker then") {
  Crew c("3");
  c.pass(30s);
  c.state("m2", NodeState::kDown);
  c.pass(50s);
  CHECK(c.managers() == "m1 m2 m3 ");
  c.pass(20s);
  CHECK(c.managers() == "m1 m2 m3 w2 ");
  c.seat();
  c.state("m2", NodeState::kDown);
  c.pass(2min);
  CHECK(c.managers() == "m1 m3 w2 ");
  c.seat();
  c.state("m2", NodeState::kReady);
  c.settle();
  CHECK(c.managers() == "m1 m3 w2 ");
}

TEST_CASE("managers: what was not asked for stays as it is") {
  Crew c("");
  c.state("m2", NodeState::kDown);
  c.settle();
  CHECK(c.managers() == "m1 m2 m3 ");
  CHECK(!wished_managers({{kManagersLabel, "4"}}));
  CHECK(wished_managers({}) == 0);
  CHECK(allows_promotion({{kMayManageLabel, "Yes"}}) == true);
  CHECK(allows_promotion({}) == false);
  CHECK(!allows_promotion({{kMayManageLabel, "maybe"}}));
}

}  // namespace panal
