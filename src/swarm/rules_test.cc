#include "store/rules.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static ServiceSpec spec_with_ports(Cluster& c, const std::string& name, std::vector<PortConfig> ports) {
  ServiceSpec s = c.make_spec(name, 1);
  s.ports = std::move(ports);
  return s;
}
static Result<> apply_user_write(Cluster& c, Kind kind, Object object, uint64_t base) {
  Command command;
  command.put(kind, std::move(object), base);
  return c.store.apply(c.store.index + 1, command);
}
static Service make_service(const std::string& id, ServiceSpec spec) {
  Service s;
  s.meta.id = id;
  s.spec = std::move(spec);
  return s;
}

TEST_CASE("a port in use is rejected with the name of its service") {
  Cluster c;
  const auto id = c.add_service(spec_with_ports(c, "web", {{.target = 80, .published = 8080}}));
  c.reconcile_once();
  CHECK(check_ports(c.store, id, {{.target = 80, .published = 8080}}).has_value());
  CHECK(check_ports(c.store, "new", {{.protocol = "udp", .target = 80, .published = 8080}}).has_value());
  const auto r = check_ports(c.store, "new", {{.target = 1, .published = 8080}});
  REQUIRE(!r.has_value());
  CHECK(r.error().message ==
        "rpc error: code = InvalidArgument desc = port '8080' is already in use by service 'web' (" + id +
            ") as an ingress port");
}

TEST_CASE("the store rejects the second of two concurrent claims to a name or a port") {
  Cluster c;
  CHECK(apply_user_write(c, Kind::kService,
                         make_service("one", spec_with_ports(c, "web", {{.target = 80, .published = 8080}})),
                         0)
            .has_value());
  CHECK(apply_user_write(c, Kind::kService, make_service("two", c.make_spec("web", 1)), 0).error().message ==
        "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service web already "
        "exists");
  CHECK(apply_user_write(
            c, Kind::kService,
            make_service("two", spec_with_ports(c, "other", {{.target = 81, .published = 8080}})), 0)
            .error()
            .code == Code::kInvalid);
  CHECK(c.store.services.size() == 1);
  CHECK(apply_user_write(c, Kind::kService,
                         make_service("one", spec_with_ports(c, "web", {{.target = 81, .published = 8080}})),
                         c.store.service("one")->meta.version)
            .has_value());
}

TEST_CASE("the store rejects the concurrent demotion of the last manager") {
  Cluster c;
  std::vector<Node> managers;
  for (const char* id : {"one", "two"}) {
    Node n;
    n.meta.id = id;
    n.spec.role = NodeRole::kManager;
    REQUIRE(apply_user_write(c, Kind::kNode, n, 0).has_value());
    managers.push_back(c.store.nodes.at(id));
  }
  for (auto& n : managers) n.spec.role = NodeRole::kWorker;
  CHECK(apply_user_write(c, Kind::kNode, managers[0], managers[0].meta.version).has_value());
  CHECK(apply_user_write(c, Kind::kNode, managers[1], managers[1].meta.version).error().message ==
        "rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm");
  managers[1].spec.role = NodeRole::kManager;
  managers[1].spec.availability = Availability::kDrain;
  CHECK(apply_user_write(c, Kind::kNode, managers[1], managers[1].meta.version).has_value());
}

TEST_CASE("only a user's write makes another user's version stale") {
  Cluster c;
  REQUIRE(apply_user_write(c, Kind::kService, make_service("one", c.make_spec("web", 1)), 0).has_value());
  const Meta before = c.store.service("one")->meta;
  Service s = *c.store.service("one");
  s.vips.push_back({"net", "10.0.0.2/24"});
  c.put(Kind::kService, s);
  CHECK(c.store.service("one")->meta.version > before.version);
  CHECK(c.store.service("one")->meta.user_version == before.user_version);
  REQUIRE(apply_user_write(c, Kind::kService, *c.store.service("one"), c.store.service("one")->meta.version)
              .has_value());
  CHECK(c.store.service("one")->meta.user_version > before.version);
}

// Creates a service with `replicas` slots, and starts an update to an image that fails.
static std::string start_failing_update(Cluster& c, uint64_t replicas, const UpdateConfig& config,
                                        const TaskRestartPolicy& restart) {
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", replicas);
  s.update = config;
  s.task.restart = restart;
  const auto id = c.add_service(s);
  c.settle();
  c.should_fail = [](const ClusterTask& t) { return t.spec.container.image == "image:1+"; };
  s.task.container.image = "image:1+";
  c.update(id, s);
  return id;
}

TEST_CASE("failure action continue updates every slot, whether failed tasks restart or not") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst})
    for (const RestartCondition condition : {RestartCondition::kAny, RestartCondition::kNone})
      for (const int64_t history : {1, 5}) {
        CAPTURE(name_of(order));
        CAPTURE(name_of(condition));
        CAPTURE(history);
        Cluster c;
        c.set_history_limit(history);
        start_failing_update(c, 6,
                             {.parallelism = 1, .failure_action = FailureAction::kContinue, .order = order},
                             {.condition = condition, .delay = 1});
        std::set<uint64_t> tried;
        for (int i = 0; i < 400 && tried.size() < 6; ++i) {
          (void)c.reconcile_once();
          (void)c.step_agents();
          for (const auto& [id, task] : c.store.tasks)
            if (task.spec.container.image == "image:1+") tried.insert(task.slot);
        }
        CHECK(tried == std::set<uint64_t>{1, 2, 3, 4, 5, 6});
      }
}

TEST_CASE("a failure is counted before its task is pruned") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst})
    for (const FailureAction action : {FailureAction::kPause, FailureAction::kRollback})
      for (const double ratio : {0.0, 0.4}) {
        CAPTURE(name_of(order));
        CAPTURE(name_of(action));
        CAPTURE(ratio);
        Cluster c;
        c.set_history_limit(1);
        const auto id = start_failing_update(
            c, 4, {.parallelism = 1, .failure_action = action, .order = order, .max_failure_ratio = ratio},
            {.condition = RestartCondition::kAny, .delay = 1});
        for (int i = 0; i < 100 && c.store.service(id)->update->state == UpdateState::kUpdating; ++i) {
          (void)c.reconcile_once();
          (void)c.step_agents();
        }
        CHECK(c.store.service(id)->update->state ==
              (action == FailureAction::kPause ? UpdateState::kPaused : UpdateState::kRollbackStarted));
      }
}

TEST_CASE("a network is in use by services and running tasks, but not by tasks that are stopping") {
  Cluster c;
  c.add_node("n1");
  const std::string id = c.add_network("front", "");
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.networks = {{"front", {}}};
  const std::string service = c.add_service(spec);
  c.settle_now();
  const auto network = [&]() -> const ClusterNetwork& { return c.store.networks.at(id); };
  REQUIRE(find_service_using(c.store, network()));
  CHECK(find_service_using(c.store, network())->meta.id == service);
  REQUIRE(find_task_using(c.store, network()));
  c.remove(Kind::kService, service);
  CHECK(!find_service_using(c.store, network()));
  CHECK(!find_task_using(c.store, network()));  // even before the leader stops the task
  CHECK(c.count_on("n1") == 1);

  ClusterTask container;
  container.meta.id = "attached";
  container.node_id = "n1";
  container.spec.runtime = kAttachmentRuntime;
  container.networks = {{id, "", {}}};
  c.put(Kind::kTask, container);
  CHECK(find_task_using(c.store, network())->meta.id == "attached");
}

}  // namespace panal
