// Tests a node whose daemon shuts down cleanly while its containers keep running.
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static std::string node_of(const Cluster& c, const std::string& id) {
  const auto running = c.running(id);
  return running.size() == 1 ? running[0].node_id : std::to_string(running.size()) + " replicas";
}

static void stop_daemon(Cluster& c, const std::string& node, WallTime grace_until) {
  Node n = c.store.nodes.at(node);
  n.state = NodeState::kDown;
  n.restart_grace_until = grace_until;
  c.put(Kind::kNode, n);
}

TEST_CASE("a daemon upgrade does not start a second copy of a single replica") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto db = c.add_service(c.make_spec("db", 1)), web = c.add_service(c.make_spec("web", 2));
  c.settle();
  const std::string home = node_of(c, db), other = home == "a" ? "b" : "a";
  stop_daemon(c, home, c.now + kDaemonRestartGrace);
  c.settle(4min);
  CHECK(node_of(c, db) == home);
  CHECK(c.count_on(other, web) == 2);  // an extra copy is harmless for other services
  c.settle(6min);
  CHECK(c.count_on(other, db) == 1);
}

TEST_CASE("a single replica is replaced after an unclean shutdown or an implausible grace period") {
  for (const Duration grace : {Duration(0s), Duration(48h)}) {
    Cluster c;
    c.add_node("a");
    c.add_node("b");
    const auto db = c.add_service(c.make_spec("db", 1));
    c.settle();
    const std::string home = node_of(c, db);
    stop_daemon(c, home, grace == 0s ? WallTime{} : c.now + grace);
    c.settle(1s);
    CHECK(c.count_on(home == "a" ? "b" : "a", db) == 1);
  }
}

}  // namespace panal
