// A node whose daemon has ended in order, while its machine goes on.
#include "manager/assignment_cache.h"
#include "swarm/assignments.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static std::string home_of(const Cluster& c, const std::string& id) {
  const auto running = c.running(id);
  return running.size() == 1 ? running[0].node_id : std::to_string(running.size()) + " replicas";
}

static void end_daemon(Cluster& c, const std::string& node, WallTime keeps_until) {
  Node n = c.store.nodes.at(node);
  n.state = NodeState::kDown;
  n.keeps_until = keeps_until;
  c.put(Kind::kNode, n);
}

TEST_CASE("a daemon that is upgraded costs no second copy of a single replica") {
  Cluster c;
  c.node("a");
  c.node("b");
  const auto db = c.service(c.spec("db", 1)), web = c.service(c.spec("web", 2));
  c.settle();
  const std::string home = home_of(c, db), other = home == "a" ? "b" : "a";
  end_daemon(c, home, c.now + kSinglesStay);
  c.settle(4min);
  CHECK(home_of(c, db) == home);
  CHECK(c.on(other, web) == 2);  // of others one more is no harm
  c.settle(6min);
  CHECK(c.on(other, db) == 1);
}

static std::map<std::string, bool> mesh_of(const Cluster& c, const std::string& node) {
  Board board;
  board.rebuild(c.store);
  Board::Reader reader{node};
  AssignmentView view(node);
  REQUIRE(view.take(*board.news(reader, c.store.index)).has_value());
  std::map<std::string, bool> serving;
  for (const auto& row : view.now().mesh_rows) serving[row.node_id] = row.serving;
  return serving;
}

TEST_CASE("what a node serves whose daemon rests gets connections, until the node counts as lost") {
  Cluster c;
  c.node("a");
  c.node("b");
  c.network("ingress", "10.0.0.0/24", true);
  ServiceSpec s = c.spec("db", 1);
  s.ports = {{.target = 80, .published = 8080}};
  const auto db = c.service(s);
  c.settle();
  const std::string home = home_of(c, db), other = home == "a" ? "b" : "a";
  end_daemon(c, home, c.now + kSinglesStay);
  c.settle(4min);
  CHECK(mesh_of(c, other) == std::map<std::string, bool>{{home, true}});
  end_daemon(c, home, {});
  CHECK(mesh_of(c, other) == std::map<std::string, bool>{{home, false}});
}

TEST_CASE("a node that went without a word loses its single replica, and so does one of a wrong clock") {
  for (const Duration kept : {Duration(0s), Duration(48h)}) {
    Cluster c;
    c.node("a");
    c.node("b");
    const auto db = c.service(c.spec("db", 1));
    c.settle();
    const std::string home = home_of(c, db);
    end_daemon(c, home, kept == 0s ? WallTime{} : c.now + kept);
    c.settle(1s);
    CHECK(c.on(home == "a" ? "b" : "a", db) == 1);
  }
}

}  // namespace panal
