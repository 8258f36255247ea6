#include "manager/assignment_cache.h"

#include "swarm/assignments.h"
#include "swarm/mesh_service.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static Assignments assignments_for(const Store& store, const std::string& node_id) {
  AssignmentCache cache;
  cache.rebuild(store);
  AssignmentCache::Cursor reader{node_id};
  AssignmentView view(node_id);
  REQUIRE(view.apply(*cache.next_update(reader, store.index)).has_value());
  return view.current();
}

static Cluster make_web_cluster(uint64_t replicas = 2) {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_network("ingress", "10.0.0.0/24", true);
  c.add_network("front", "10.0.1.0/24");
  SecretObject secret;
  secret.meta.id = "s1";
  secret.name = "password";
  secret.data = "x";
  c.put(Kind::kSecret, secret);
  secret.meta.id = "s2";
  c.put(Kind::kSecret, secret);
  ServiceSpec s = c.make_spec("web", replicas);
  s.task.networks = {{"front", {"alias"}}};
  s.ports = {{.target = 80, .published = 8080}};
  s.task.container.secrets = {{.file_name = "p", .id = "s1", .name = "password"}};
  c.add_service(s);
  c.settle();
  return c;
}

TEST_CASE("the floating address has eight candidates, which follow the nodes") {
  Cluster c;
  const auto change = [&c](const std::string& id, const std::function<void(Node&)>& edit) {
    Node node = c.store.nodes.at(id);
    edit(node);
    c.put(Kind::kNode, node);
  };
  for (char id = 'a'; id <= 'k'; ++id) {
    c.add_node({id});
    if (id != 'k') change({id}, [](Node& node) { node.description.routes = {"192.168.7.0/24"}; });
  }
  c.store.cluster.floating_address = FloatingAddress{"192.168.7.240", "192.168.7.0/24", 240};
  AssignmentCache cache;
  cache.rebuild(c.store);
  const auto ranks_after = [&](Kind kind, const std::string& written) {
    cache.update(c.store, {{kind, {written}}});
    std::string ranks;
    for (const auto& [id, node] : c.store.nodes) {
      AssignmentCache::Cursor cursor{id};
      AssignmentView view(id);
      REQUIRE(view.apply(*cache.next_update(cursor, c.store.index)).has_value());
      const auto& assigned = view.current().floating_address;
      CHECK(assigned == assignments_for(c.store, id).floating_address);
      ranks += assigned ? std::to_string(assigned->rank) : "-";
    }
    return ranks;
  };
  CHECK(ranks_after(Kind::kNode, "a") == "1234567800-");
  change("a", [](Node& node) { node.state = NodeState::kDown; });
  CHECK(ranks_after(Kind::kNode, "a") == "0123456780-");
  change("a", [](Node& node) { node.state = NodeState::kReady; });
  CHECK(ranks_after(Kind::kNode, "a") == "1234567800-");
  change("b", [](Node& node) { node.spec.availability = Availability::kDrain; });
  CHECK(ranks_after(Kind::kNode, "b") == "1-23456780-");
  c.store.cluster.restore_holds[kRehearsalHold];
  CHECK(ranks_after(Kind::kCluster, "") == "-----------");
}

TEST_CASE("a node learns of the removal of a service with mounts before the orchestrator acts on it") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("db", 1);
  spec.task.container.mounts.emplace_back().type = "tmpfs";
  const std::string id = c.add_service(spec);
  c.settle();
  AssignmentCache cache;
  cache.rebuild(c.store);
  AssignmentCache::Cursor cursor{"a"};
  AssignmentView view("a");
  REQUIRE(view.apply(*cache.next_update(cursor, c.store.index)).has_value());
  CHECK(view.current().removed_service_tasks.empty());

  c.remove(Kind::kService, id);
  cache.update(c.store, {{Kind::kService, {id}}});
  REQUIRE(view.apply(cache.next_update(cursor, c.store.index).value()).has_value());
  CHECK(view.current().removed_service_tasks.at(0).first == view.current().tasks.at(0).meta.id);
}

TEST_CASE("a demoted node is listed as a manager until it leaves the Raft group") {
  Cluster c = make_web_cluster();
  Node last = c.store.nodes.at("a");
  last.spec.role = NodeRole::kWorker;
  last.manager_address = "192.0.2.9:2377";
  last.raft_id = 7;
  c.put(Kind::kNode, last);
  CHECK(assignments_for(c.store, "b").managers.size() == 1);
  last = c.store.nodes.at("a");
  last.manager_address.clear();
  last.raft_id = 0;
  c.put(Kind::kNode, last);
  CHECK(assignments_for(c.store, "b").managers.empty());
}

TEST_CASE("a node gets its own tasks, their secrets and the whole table of their networks") {
  const Cluster c = make_web_cluster();
  const Assignments a = assignments_for(c.store, "a");
  REQUIRE(a.tasks.size() == 1);
  CHECK(a.tasks[0].node_id == "a");
  CHECK(a.tasks[0].status.state == TaskState::kNew);
  REQUIRE(a.secrets.size() == 1);
  CHECK(a.secrets[0].meta.id == "s1");
  const auto front =
      std::ranges::find(a.networks, "front", [](const NetworkTable& t) { return t.network.network.name; });
  REQUIRE(front != a.networks.end());
  CHECK(front->rows.size() == 2);
  CHECK(front->vips.size() == 1);
  for (const auto& r : front->rows) {
    CHECK(r.serving);
    CHECK(r.local == (r.node_address == c.store.nodes.at("a").address));
    CHECK(r.names == std::vector<std::string>{"web", "alias"});
    CHECK(r.address.find('/') == std::string::npos);
  }
  CHECK(a.mesh_rows.size() == 2);
  CHECK(a.mesh_nodes.size() == 2);
  CHECK(a.mesh_services.size() == 1);
  CHECK(a.mesh_subnet == "10.0.0.0/24");
}

TEST_CASE("a loopback port is not among the mesh ports that older nodes publish") {
  Cluster c;
  c.add_node("a");
  c.add_network("ingress", "10.0.0.0/24", true);
  ServiceSpec spec = c.make_spec("db", 1);
  spec.ports = {{.target = 80, .published = 8080},
                {.name = loopback_port_name("127.0.0.1"), .target = 80, .published = 8081}};
  c.add_service(spec);
  c.settle();
  const Service row = assignments_for(c.store, "a").mesh_services.at(0);
  REQUIRE(row.ports.size() == 1);
  CHECK(row.ports[0].published == 8080);
  CHECK(mesh_service_ports(row).at(1).published == 8081);
}

TEST_CASE("a node without tasks still gets the mesh and no secrets") {
  Cluster c = make_web_cluster(1);
  c.add_node("c");
  c.settle();
  const Assignments a = assignments_for(c.store, "c");
  CHECK(a.tasks.empty());
  CHECK(a.secrets.empty());
  CHECK(a.networks.empty());
  CHECK(a.mesh_rows.size() == 1);
}

TEST_CASE("a task that is not serving stays in the table, marked as such") {
  Cluster c = make_web_cluster();
  c.set_state("b", NodeState::kDown);
  const Assignments a = assignments_for(c.store, "a");
  for (const auto& r : a.mesh_rows) CHECK(r.serving == (r.node_id == "a"));
}

TEST_CASE("a node's tasks receive traffic while its daemon restarts, until the node counts as lost") {
  Cluster c = make_web_cluster(1);
  const std::string home = c.running("service-web").at(0).node_id;
  const auto stop_daemon = [&](WallTime grace_until) {
    Node node = c.store.nodes.at(home);
    node.state = NodeState::kDown;
    node.restart_grace_until = grace_until;
    c.put(Kind::kNode, node);
  };
  const auto serving_by_node = [&] {
    const Assignments assignments = assignments_for(c.store, home == "a" ? "b" : "a");
    std::map<std::string, bool> serving;
    for (const MeshRow& row : assignments.mesh_rows) serving[row.node_id] = row.serving;
    return serving;
  };

  stop_daemon(c.now + kDaemonRestartGrace);
  c.settle(4min);
  CHECK(serving_by_node() == std::map<std::string, bool>{{home, true}});
  stop_daemon({});
  CHECK(serving_by_node() == std::map<std::string, bool>{{home, false}});
}

TEST_CASE("a routine status update changes no assignments") {
  Cluster c = make_web_cluster();
  const auto encoded = [&] {
    Assignments a = assignments_for(c.store, "a");
    a.index = 0;
    return encode(a);
  };
  const std::string before = encoded();
  ClusterTask t = c.running("service-web")[0];
  t.status.message = "still here";
  t.status.pid = 9;
  c.put(Kind::kTask, t);
  CHECK((encoded() == before));
}

TEST_CASE("assignments survive an encoding round trip") {
  const Cluster c = make_web_cluster();
  const Assignments a = assignments_for(c.store, "b");
  const auto decoded = decode_assignments(encode(a));
  REQUIRE(decoded.has_value());
  CHECK((encode(*decoded) == encode(a)));
  CHECK(!decode_assignments("").has_value());
}

// ---- Incremental updates

TEST_CASE("a node receives only the rows that have changed") {
  Cluster c = make_web_cluster(4);
  AssignmentCache cache;
  cache.rebuild(c.store);
  AssignmentCache::Cursor reader{"a"};
  AssignmentView view("a");
  const auto snapshot = cache.next_update(reader, c.store.index);
  REQUIRE(snapshot.has_value());
  REQUIRE(view.apply(*snapshot).has_value());
  CHECK(!cache.next_update(reader, c.store.index).has_value());
  c.store.touched.clear();
  ClusterTask t = c.running("service-web")[0];
  t.status.message = "still here";
  c.put(Kind::kTask, t);
  cache.update(c.store, std::exchange(c.store.touched, {}));
  CHECK(!cache.next_update(reader, c.store.index).has_value());
  t.serving = false;
  c.put(Kind::kTask, t);
  cache.update(c.store, std::exchange(c.store.touched, {}));
  const auto delta = cache.next_update(reader, c.store.index);
  REQUIRE(delta.has_value());
  CHECK(delta->size() * 4 < snapshot->size());
  REQUIRE(view.apply(*delta).has_value());
  CHECK(view.current().index == c.store.index);
  for (const auto& r : view.current().mesh_rows) CHECK(r.serving == (r.task_id != t.meta.id));
}

TEST_CASE("updates that arrive out of sequence are rejected") {
  Cluster c = make_web_cluster();
  AssignmentCache cache;
  cache.rebuild(c.store);
  AssignmentCache::Cursor reader{"a"};
  const auto first = cache.next_update(reader, c.store.index);
  c.store.touched.clear();
  c.set_state("b", NodeState::kDown);
  cache.update(c.store, std::exchange(c.store.touched, {}));
  const auto second = cache.next_update(reader, c.store.index);
  REQUIRE(second.has_value());
  AssignmentView view("a");
  CHECK(!view.apply(*second).has_value());
  CHECK(!view.apply("").has_value());
  CHECK(!view.apply("\xff").has_value());
  REQUIRE(view.apply(*first).has_value());
  REQUIRE(view.apply(*second).has_value());
  CHECK(!view.apply(*second).has_value());
}

TEST_CASE("a node receives the removal of hundreds of published tasks at once") {
  Cluster c;
  c.add_node("a");
  c.add_network("ingress", "10.0.0.0/16", true);
  Command creation, removal;
  for (int i = 0; i < 300; ++i) {
    ClusterTask t;
    t.meta.id = "t" + std::to_string(i);
    t.service_id = "web";
    t.node_id = "a";
    t.status.state = TaskState::kRunning;
    t.networks = {{c.store.networks.begin()->first, "10.0.1." + std::to_string(i % 250) + "/16", {}}};
    removal.remove(Kind::kTask, t.meta.id);
    creation.put(Kind::kTask, std::move(t));
  }
  REQUIRE(c.store.apply(c.store.index + 1, creation).has_value());
  AssignmentCache cache;
  cache.rebuild(c.store);
  AssignmentCache::Cursor reader{"a"};
  AssignmentView view("a");
  REQUIRE(view.apply(*cache.next_update(reader, c.store.index)).has_value());
  REQUIRE(view.current().mesh_rows.size() == 300);
  c.store.touched.clear();
  REQUIRE(c.store.apply(c.store.index + 1, removal).has_value());
  cache.update(c.store, std::exchange(c.store.touched, {}));
  REQUIRE(view.apply(*cache.next_update(reader, c.store.index)).has_value());
  CHECK(view.current().mesh_rows.empty());
  CHECK(view.current().mesh_nodes.size() == 1);
}

namespace {

// A cluster with random events. Its agents sync at random times, and fetch an update only if a write has
// affected them.
struct RandomScenario {
  explicit RandomScenario(uint64_t seed)
      : cluster(seed), rng(seed * 31), max_replicas(seed % 10 == 0 ? 150 : 6) {
    cache.rebuild(cluster.store);
    cluster.on_write = [this](const Store&) {
      cache.update(cluster.store, std::exchange(cluster.store.touched, {}));
      for (const auto& [id, n] : cluster.store.nodes)
        if (rng.chance(50)) sync_node(id);
    };
    cluster.add_network("ingress", "10.0.0.0/24", true);
    cluster.add_network("front", "");
    cluster.add_network("back", "");
  }

  void sync_node(const std::string& id) {
    const auto [everyone, everyone_eventually, nodes] = cache.take_affected();
    for (auto& [name, listener] : agents)
      listener.has_update |= everyone || everyone_eventually || nodes.contains(name);
    auto& listener = agents.try_emplace(id, Agent{{id}, AssignmentView(id)}).first->second;
    if (std::exchange(listener.has_update, false))
      if (const auto update = cache.next_update(listener.reader, cluster.store.index))
        if (auto applied = listener.view.apply(*update); !applied) failure = applied.error().message;
    Assignments actual = listener.view.current(), expected = assignments_for(cluster.store, id);
    actual.index = expected.index = 0;
    if (encode(actual) != encode(expected))
      failure = id + ": " + encode(actual) + " should be " + encode(expected);
  }

  void new_service() {
    SecretObject secret;
    secret.meta.id = "s" + std::to_string(++next_name);
    secret.name = secret.meta.id;
    secret.data = "x";
    cluster.put(rng.chance(50) ? Kind::kSecret : Kind::kConfig, secret);
    ServiceSpec s = cluster.make_spec("web" + std::to_string(next_name), rng.below(max_replicas));
    if (rng.chance(50)) s.task.networks = {{rng.chance(50) ? "front" : "back", {"alias"}}};
    if (rng.chance(50)) s.ports = {{.target = 80, .published = static_cast<uint32_t>(8000 + next_name)}};
    s.task.container.secrets = {{.file_name = "p", .id = secret.meta.id, .name = secret.meta.id}};
    s.task.container.configs = s.task.container.secrets;
    cluster.add_service(s);
  }

  template <class T>
  std::string random_id(const std::map<std::string, T>& table) {
    return table.empty() ? "" : std::next(table.begin(), static_cast<long>(rng.below(table.size())))->first;
  }

  void apply_random_event() {
    const std::string service = random_id(cluster.store.services), node = random_id(cluster.store.nodes);
    const uint64_t event = rng.below(10);
    if (cluster.store.nodes.size() < 2 || event == 0)
      return void(cluster.add_node("n" + std::to_string(++next_name)));
    if (service.empty() || event == 1) return new_service();
    if (event == 2) cluster.scale(service, rng.below(6));
    if (event == 3) {
      ServiceSpec next = cluster.store.services.at(service).spec;
      next.task.container.image += "x";
      if (rng.chance(50)) next.task.networks = {{"back", {}}};
      cluster.update(service, next);
    }
    if (event == 4) cluster.remove(Kind::kService, service);
    if (event == 5)
      cluster.set_availability(node, rng.chance(50) ? Availability::kDrain : Availability::kActive);
    if (event == 6) cluster.set_state(node, rng.chance(50) ? NodeState::kDown : NodeState::kReady);
    if (event == 7) {
      Node n = cluster.store.nodes.at(node);
      n.spec.role = rng.chance(50) ? NodeRole::kManager : NodeRole::kWorker;
      n.manager_address = rng.chance(50) ? "192.0.2.9:2377" : "";
      n.address = "198.51.100." + std::to_string(rng.below(9));
      cluster.put(Kind::kNode, n);
    }
    if (event == 8) cluster.remove(Kind::kNode, node);
    // a new leader, or a restored snapshot
    if (event == 9 && rng.chance(20)) cache.rebuild(cluster.store);
  }

  struct Agent {
    AssignmentCache::Cursor reader;
    AssignmentView view;
    bool has_update = true;
  };
  Cluster cluster;
  test::SeededEntropy rng;
  AssignmentCache cache;
  std::map<std::string, Agent> agents;
  std::string failure;
  const uint64_t max_replicas;
  int next_name = 0;
};

}  // namespace

TEST_CASE("incremental updates always lead to the same assignments as a new session") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    RandomScenario scenario(seed);
    for (int i = 0; i < 25 && scenario.failure.empty(); ++i) {
      scenario.apply_random_event();
      for (uint64_t k = scenario.rng.below(8); k > 0; --k)
        scenario.rng.chance(60)
            ? void(scenario.cluster.reconcile_once())
            : void(scenario.cluster.step_agents(static_cast<int>(1 + scenario.rng.below(8))));
      if (scenario.rng.chance(30)) scenario.cluster.now += Duration(scenario.rng.below(8'000'000'000));
    }
    for (const auto& [id, n] : scenario.cluster.store.nodes) scenario.sync_node(id);
    CHECK_MESSAGE(scenario.failure.empty(), "seed " << seed << ": " << scenario.failure);
  }
}

}  // namespace panal
