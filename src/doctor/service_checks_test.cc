#include "doctor/service_checks.h"

#include "swarm/scheduler/local_volume_records.h"
#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {
namespace {

// The real orchestrator and scheduler produce the states that the checks see.
struct CheckedCluster : test::Cluster {
  CheckedCluster() {
    add_node("a");
    add_node("b");
  }

  std::vector<Problem> problems() const {
    DoctorReport report;
    check_services(store, now, report);
    return report.problems;
  }

  // Returns the only problem, which must be of this kind.
  Problem only(const std::string& kind) const {
    const std::vector<Problem> found = problems();
    REQUIRE(found.size() == 1);
    CHECK(found[0].kind.name() == kind);
    return found[0];
  }

  WorkloadState state_of(const std::string& id) const {
    return judge_service(store, *store.service(id), ServicePorts{}, now).workload.state;
  }

  void fail_image(const std::string& image) {
    should_fail = [image](const ClusterTask& task) { return task.spec.container.image == image; };
  }
};

}  // namespace

TEST_CASE("doctor: no step of a deployment, an update, a drain or a scale-down is a problem") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst}) {
    CheckedCluster c;
    size_t writes = 0;
    c.on_write = [&](const Store&) {
      ++writes;
      for (const Problem& problem : c.problems()) FAIL_CHECK(problem.message);
    };
    ServiceSpec web = c.make_spec("web", 3);
    web.update = UpdateConfig{.delay = Duration(20min).count(), .order = order};
    ServiceSpec agent = c.make_spec("agent", 1);
    agent.mode = ServiceMode::kGlobal;
    const std::string id = c.add_service(web);
    c.add_service(agent);
    c.advance(1h);
    web.task.container.image = "image:2";
    c.update(id, web);
    c.advance(15min);
    CHECK(c.problems().empty());
    c.advance(1h);
    c.set_availability("a", Availability::kDrain);
    c.advance(1h);
    c.scale(id, 1);
    c.advance(1h);
    CHECK(c.problems().empty());
    CHECK(writes > 20);
  }
}

TEST_CASE("doctor: a task that never starts is a problem after a minute, although it has no error") {
  CheckedCluster c;
  c.add_service(c.make_spec("web", 1));
  while (c.reconcile_once()) continue;
  CHECK(c.problems().empty());
  c.now += 2min;
  CHECK(c.only("service-tasks").message.starts_with("The service web runs 0 of 1 tasks: a task has been in"));
}

TEST_CASE("doctor: a global service whose tasks keep failing is a problem, also between their restarts") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  c.fail_image("image:1");
  c.add_service(spec);
  c.advance(1min);
  CHECK(c.only("service-tasks").message.contains("runs 0 of 2 tasks: its tasks keep failing"));

  c.fail_image("");
  c.advance(3min);
  CHECK(c.problems().empty());
}

TEST_CASE("doctor: a task that completes is a problem only if it must keep running") {
  CheckedCluster c;
  c.should_complete = [](const ClusterTask&) { return true; };
  ServiceSpec migration = c.make_spec("migration", 1);
  migration.task.restart.condition = RestartCondition::kOnFailure;
  c.add_service(migration);
  c.add_service(c.make_spec("web", 1));
  c.advance(5min);
  CHECK(c.only("service-tasks").object == "service/web");
}

TEST_CASE("doctor: a service that is pinned to a node that is down needs that node") {
  CheckedCluster c;
  Node labeled = c.store.nodes.at("b");
  labeled.spec.labels["disk"] = "ssd";
  c.put(Kind::kNode, labeled);
  ServiceSpec spec = c.make_spec("db", 1);
  spec.task.placement.constraints = {"node.labels.disk==ssd"};
  c.add_service(spec);
  c.advance(1min);
  c.set_state("b", NodeState::kDown);
  c.advance(1min);
  const Problem problem = c.only("service-tasks");
  CHECK(problem.remedy == Remedy::kStartNode);
  CHECK(problem.node == "b");

  c.set_state("b", NodeState::kReady);
  c.set_availability("b", Availability::kDrain);
  c.advance(1min);
  CHECK(c.only("service-tasks").remedy == Remedy::kRun);
}

TEST_CASE("doctor: an update that pauses, finds no node or makes no progress is a problem") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("web", 2);
  spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  const std::string id = c.add_service(spec);
  c.advance(1min);
  spec.task.container.image = "image:2";

  SUBCASE("its task fails") {
    c.fail_image("image:2");
    c.update(id, spec);
    c.advance(1min);
    const Problem problem = c.problems().at(c.problems().size() - 1);
    CHECK(problem.kind == ProblemKind::kUpdatePaused);
    CHECK(problem.remedy == Remedy::kRun);
    CHECK(problem.message.contains("Its new task has failed: "));
    CHECK(problem.fix.contains("panal service logs --tail 20 web"));
  }
  SUBCASE("a task fails once after all were replaced") {
    spec.update->parallelism = 0;
    spec.update->order = UpdateOrder::kStopFirst;
    c.fail_image("image:2");
    c.update(id, spec);
    c.advance(10s);
    c.fail_image("");
    c.advance(10min);
    CHECK(is_rollout_paused(*c.store.service(id)));
    CHECK(c.problems().empty());
  }
  SUBCASE("no node has the memory") {
    spec.task.reservations.memory_bytes = 1LL << 40;
    c.update(id, spec);
    c.advance(1min);
    REQUIRE(c.problems().size() == 1);
    CHECK(c.problems()[0].kind.check() == "update");
    CHECK(c.problems()[0].commands == std::vector<std::string>{"panal service rollback web"});
  }
  SUBCASE("its task never starts") {
    c.update(id, spec);
    while (c.reconcile_once()) continue;
    c.now += 5min;
    CHECK(c.problems().empty());
    c.now += 10min;
    CHECK(c.only("update-stuck").remedy == Remedy::kManual);
  }
}

TEST_CASE("doctor: a scheduled job is a problem from a failed run until one completes") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("backup", 1);
  spec.mode = ServiceMode::kReplicatedJob;
  spec.labels[kScheduleLabel] = "10 * * * *";  // The clock starts at 08:00.
  spec.task.restart.condition = RestartCondition::kNone;
  c.add_service(spec);
  c.fail_image("image:1");
  c.advance(5min);
  CHECK(c.problems().empty());
  c.advance(10min);
  CHECK(c.only("job").message.starts_with("The job backup has failed"));

  c.fail_image("");
  c.advance(1h);
  CHECK(c.only("job").object == "service/backup");
  c.should_complete = [](const ClusterTask&) { return true; };
  c.advance(1min);
  CHECK(c.problems().empty());
}

TEST_CASE("doctor: a job whose retry runs has not failed") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("import", 1);
  spec.mode = ServiceMode::kReplicatedJob;
  c.should_fail = [](const ClusterTask& task) { return task.attempt == 0; };
  const std::string id = c.add_service(spec);
  c.advance(30s);
  REQUIRE(c.running(id).size() == 1);
  CHECK(c.problems().empty());
  CHECK(c.state_of(id) == WorkloadState::kWorking);
}

TEST_CASE("doctor: a global service that stays without an eligible node is a problem") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  spec.task.placement.constraints = {"node.hostname==c"};
  c.add_service(spec);
  c.advance(10s);
  CHECK(c.problems().empty());
  c.advance(1min);
  CHECK(c.only("service-tasks").commands.at(0).contains("--constraint-rm"));

  c.add_node("c");
  c.advance(1min);
  c.set_state("c", NodeState::kDown);
  c.advance(10s);
  CHECK(c.problems().empty());
  c.advance(2min);
  CHECK(c.only("service-tasks").caused_by.contains(ProblemSubject::node("c")));

  c.set_state("c", NodeState::kReady);
  c.set_availability("c", Availability::kDrain);
  c.advance(2min);
  CHECK(c.only("service-tasks").commands.at(0) == "panal node update --availability active c");
}

TEST_CASE("doctor: a task that awaits its health check is only starting, unlike a slow pull") {
  for (const TaskState state : {TaskState::kPreparing, TaskState::kStarting}) {
    CheckedCluster c;
    const std::string id = c.add_service(c.make_spec("web", 1));
    while (c.reconcile_once()) continue;
    ClusterTask task = c.tasks(id).at(0);
    task.status.state = state;
    c.put(Kind::kTask, task);
    c.now += 15min;
    CHECK(c.problems().empty() == (state == TaskState::kStarting));
    c.now += 1h;
    CHECK(c.problems().size() == 1);
  }
}

TEST_CASE("doctor: a completed task with a long restart delay is stopped, whatever the history limit") {
  for (const int64_t limit : {0, 1, 5}) {
    CheckedCluster c;
    c.set_history_limit(limit);
    c.should_complete = [](const ClusterTask&) { return true; };
    ServiceSpec spec = c.make_spec("report", 1);
    spec.task.restart.delay = Duration(1h).count();
    const std::string id = c.add_service(spec);
    c.advance(10min);
    CHECK(c.state_of(id) == WorkloadState::kStopped);
    c.on_write = [&c](const Store&) { CHECK(c.problems().empty()); };
    c.advance(1h);
  }
}

TEST_CASE("doctor: a crash loop is a problem without a task history") {
  for (const int64_t limit : {0, 1}) {
    CheckedCluster c;
    c.set_history_limit(limit);
    c.fail_image("image:1");
    c.add_service(c.make_spec("web", 1));
    c.advance(1min);
    CHECK(c.only("service-tasks").message.contains("its tasks keep failing"));
    c.fail_image("");
    c.advance(5min);
    CHECK(c.problems().empty());
  }
}

// Ends the service's only running task.
static void end_checked_task(CheckedCluster& c, const std::string& id, TaskState state) {
  ClusterTask task = c.running(id).at(0);
  task.status.state = state;
  task.status.time = c.now;
  c.put(Kind::kTask, task);
}

TEST_CASE("doctor: a slow crash loop is a problem until a task has run for five minutes") {
  CheckedCluster c;
  const std::string id = c.add_service(c.make_spec("web", 1));
  for (int i = 0; i < 3; ++i) {
    c.advance(100s);
    end_checked_task(c, id, TaskState::kFailed);
  }
  c.advance(4min);
  CHECK(c.only("service-tasks").message.contains("its tasks keep failing"));
  c.advance(2min);
  CHECK(c.problems().empty());
}

TEST_CASE("doctor: one long run among quick failures does not delay the recovery") {
  CheckedCluster c;
  const std::string id = c.add_service(c.make_spec("web", 1));
  for (const Duration lifetime : {Duration(100s), Duration(30s), Duration(30s)}) {
    c.advance(lifetime);
    end_checked_task(c, id, TaskState::kFailed);
  }
  c.advance(2min);
  CHECK(c.problems().empty());
}

TEST_CASE("doctor: a task that completes after more than ten seconds and is restarted has not failed") {
  CheckedCluster c;
  const std::string id = c.add_service(c.make_spec("worker", 1));
  c.on_write = [&c](const Store&) { CHECK(c.problems().empty()); };
  for (int i = 0; i < 3; ++i) {
    c.advance(30s);
    end_checked_task(c, id, TaskState::kComplete);
    CHECK(c.problems().empty());
  }
}

TEST_CASE("doctor: a reservation beyond every node is corrected in the stack's file") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("shop_db", 1);
  spec.labels[kStackLabel] = "shop";
  spec.task.reservations.memory_bytes = 512LL << 30;
  c.add_service(spec);
  c.advance(1min);
  const Problem problem = c.only("service-tasks");
  CHECK(problem.remedy == Remedy::kManual);
  CHECK(
      problem.fix.starts_with("Each task reserves 524288 MiB of memory, but the largest node has 8192 MiB."));
  CHECK(problem.fix.contains("the file of the stack shop"));
  CHECK_FALSE(problem.commands.at(0).contains("--reserve-memory"));
}

TEST_CASE("doctor: a task that waits for its local volume needs that node") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("db", 1);
  Mount& mount = spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "data";
  mount.target = "/data";
  const std::string id = c.add_service(spec);
  c.advance(1min);
  const std::string node = c.running(id).at(0).node_id;
  c.set_state(node, NodeState::kDown);
  c.advance(10min);
  const Problem problem = c.only("service-tasks");
  CHECK(problem.remedy == Remedy::kStartNode);
  CHECK(problem.fix.starts_with("Start the node " + node + ", which has the volume data."));
}

TEST_CASE("doctor: a task that waits for its bind mount names the ways out") {
  CheckedCluster c;
  ServiceSpec spec = c.make_spec("db", 1);
  Mount& mount = spec.task.container.mounts.emplace_back();
  mount.type = "bind";
  mount.source = "/srv/db";
  mount.target = "/data";
  const std::string id = c.add_service(spec);
  c.advance(1min);
  const std::string node = c.running(id).at(0).node_id;
  std::string expected;
  SUBCASE("a drain") {
    c.set_availability(node, Availability::kDrain);
    expected = "Activate the node " + node + ", which has the bind mount /srv/db.";
  }
  SUBCASE("a removal") {
    Command removal;
    removal.remove(Kind::kNode, node);
    keep_local_volume_records(c.store, c.store.nodes.at(node), removal);
    c.apply(std::move(removal));
    expected = "panal backup restore --node " + node;
  }
  c.advance(10min);
  const Problem problem = c.only("service-tasks");
  CHECK(problem.fix.contains(expected));
  CHECK(problem.fix.contains("panal service update --label-add panal.volume-affinity=preferred db"));
}

}  // namespace panal
