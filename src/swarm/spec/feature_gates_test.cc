#include "swarm/spec/feature_gates.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static void add(test::Cluster& c, const std::string& id, NodeRole role, const std::string& release) {
  Node n = c.node(id);
  n.spec.role = role;
  n.description.engine_version = release;
  c.put(Kind::kNode, n);
}

TEST_CASE("what is new waits until those that need it know it") {
  test::Cluster c;
  add(c, "new", NodeRole::kManager, "0.5.0");
  add(c, "later", NodeRole::kManager, "0.10.1");
  add(c, "worker", NodeRole::kWorker, "0.4.0");
  CHECK(check_managers_know(c.store, "autolock", kRelease5));
  const auto refused = check_nodes_know(c.store, "encrypted networks", kRelease5);
  REQUIRE(!refused);
  CHECK(refused.error().message ==
        "worker runs Panal 0.4.0, which does not support encrypted networks: upgrade it first");
  add(c, "old", NodeRole::kManager, "0.4.0");
  CHECK(!check_managers_know(c.store, "autolock", kRelease5));
  CHECK(check_managers_know(c.store, "jobs"));
}

TEST_CASE("who manages a swarm knows all that it has") {
  test::Cluster c;
  CHECK(check_may_manage(c.store, "old", "0.3.0"));
  c.store.cluster.unlock_key = "SWMKEY-1-x";
  CHECK(check_may_manage(c.store, "new", "0.5.0"));
  const auto refused = check_may_manage(c.store, "old", "0.4.0");
  REQUIRE(!refused);
  CHECK(refused.error().message == "old runs Panal 0.4.0, which does not support autolock: upgrade it first");
  c.store.cluster.unlock_key.clear();
  CHECK(check_may_manage(c.store, "old", "0.4.0"));
  c.store.cluster.snapshot_every = 5000;
  CHECK(!check_may_manage(c.store, "old", "0.4.0"));
}

}  // namespace panal
