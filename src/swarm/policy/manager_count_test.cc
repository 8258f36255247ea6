#include "swarm/policy/manager_count.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

struct ManagedCluster : Cluster {
  explicit ManagedCluster(const std::string& desired) {
    ClusterSettings settings = store.cluster;
    settings.labels[kManagersLabel] = desired;
    put(Kind::kCluster, settings);
    for (const char* id : {"m1", "m2", "m3", "w1", "w2"}) {
      add_node(id);
      Node node = store.nodes.at(id);
      if (*id == 'm') {
        node.spec.role = NodeRole::kManager;
        node.raft_id = static_cast<unsigned char>(id[1]);
      }
      if (std::string(id) == "w2") node.spec.labels[kManagerCandidateLabel] = "yes";
      put(Kind::kNode, node);
    }
  }
  // Adds promoted nodes to the Raft group, and removes demoted ones.
  void sync_raft_members() {
    for (const auto& id : {"m1", "m2", "m3", "w1", "w2"}) {
      Node node = store.nodes.at(id);
      node.raft_id = node.spec.role == NodeRole::kManager ? static_cast<uint64_t>(id[0] * 10 + id[1]) : 0;
      put(Kind::kNode, node);
    }
  }
  std::string managers() const {
    std::string out;
    for (const auto& [id, node] : store.nodes)
      if (node.spec.role == NodeRole::kManager) out += id + " ";
    return out;
  }
};

}  // namespace

TEST_CASE("a lost manager is replaced by a candidate, and returns as a worker") {
  ManagedCluster c("3");
  c.advance(30s);
  c.set_state("m2", NodeState::kDown);
  c.advance(50s);
  CHECK(c.managers() == "m1 m2 m3 ");
  c.advance(20s);
  CHECK(c.managers() == "m1 m2 m3 w2 ");
  c.sync_raft_members();
  c.set_state("m2", NodeState::kDown);
  c.advance(2min);
  CHECK(c.managers() == "m1 m3 w2 ");
  c.sync_raft_members();
  c.set_state("m2", NodeState::kReady);
  c.settle();
  CHECK(c.managers() == "m1 m3 w2 ");
}

TEST_CASE("managers are not replaced without the label") {
  ManagedCluster c("");
  c.set_state("m2", NodeState::kDown);
  c.settle();
  CHECK(c.managers() == "m1 m2 m3 ");
  CHECK(!desired_manager_count({{kManagersLabel, "4"}}));
  CHECK(desired_manager_count({}) == 0);
  CHECK(parse_manager_candidate({{kManagerCandidateLabel, "Yes"}}) == true);
  CHECK(parse_manager_candidate({}) == false);
  CHECK(!parse_manager_candidate({{kManagerCandidateLabel, "maybe"}}));
}

}  // namespace panal
