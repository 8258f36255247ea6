// Tests a node whose daemon shuts down cleanly while its containers keep running.
#include "manager/assignment_cache.h"
#include "swarm/assignments.h"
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

static std::map<std::string, bool> serving_by_node(const Cluster& c, const std::string& node) {
  AssignmentCache board;
  board.rebuild(c.store);
  AssignmentCache::Cursor reader{node};
  AssignmentView view(node);
  REQUIRE(view.apply(*board.next_update(reader, c.store.index)).has_value());
  std::map<std::string, bool> serving;
  for (const auto& row : view.current().mesh_rows) serving[row.node_id] = row.serving;
  return serving;
}

TEST_CASE("a node's tasks receive traffic while its daemon restarts, until the node counts as lost") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_network("ingress", "10.0.0.0/24", true);
  ServiceSpec s = c.make_spec("db", 1);
  s.ports = {{.target = 80, .published = 8080}};
  const auto db = c.add_service(s);
  c.settle();
  const std::string home = node_of(c, db), other = home == "a" ? "b" : "a";
  stop_daemon(c, home, c.now + kDaemonRestartGrace);
  c.settle(4min);
  CHECK(serving_by_node(c, other) == std::map<std::string, bool>{{home, true}});
  stop_daemon(c, home, {});
  CHECK(serving_by_node(c, other) == std::map<std::string, bool>{{home, false}});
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
