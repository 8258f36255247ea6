#include "swarm/spec/restart_policy.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

// A one-node cluster with a service that fails at every start. It records the time of each start.
struct CrashLoop {
  explicit CrashLoop(const TaskRestartPolicy& policy = {}) {
    cluster.add_node("a");
    cluster.should_fail = [this](const ClusterTask& task) {
      return broken && task.spec.container.image == "image:1";
    };
    cluster.on_write = [this](const Store&) {
      for (const auto& [task_id, task] : cluster.store.tasks)
        if (task.status.state >= TaskState::kAssigned && !task.node_id.empty() && seen.insert(task_id).second)
          starts.push_back(cluster.now);
    };
    ServiceSpec spec = cluster.make_spec("web", 1);
    spec.task.restart = policy;
    id = cluster.add_service(spec);
  }
  std::vector<int64_t> gaps_in_seconds() const {
    std::vector<int64_t> gaps;
    for (size_t i = 1; i < starts.size(); ++i) gaps.push_back((starts[i] - starts[i - 1]) / 1s);
    return gaps;
  }
  ServiceSpec spec() const { return cluster.store.services.at(id).spec; }
  void fail_running_task() {
    ClusterTask task = cluster.running(id).at(0);
    TaskStatus status = task.status;
    status.state = TaskState::kFailed;
    apply_task_status(task, status, cluster.now);
    cluster.put(Kind::kTask, task);
  }

  Cluster cluster;
  std::string id;
  bool broken = true;
  std::set<std::string> seen;
  std::vector<WallTime> starts;
};

constexpr int64_t nanoseconds(Duration d) { return d.count(); }

}  // namespace

TEST_CASE("restart backoff: five restarts keep the delay, then the wait grows to 15 minutes") {
  CrashLoop loop;
  loop.cluster.advance(100min);
  std::vector<int64_t> expected = {5, 5, 5, 5, 5, 10, 20, 40, 80, 160};
  expected.insert(expected.end(), 12, 300);
  expected.insert(expected.end(), 2, 900);
  CHECK(loop.gaps_in_seconds() == expected);
}

TEST_CASE("restart backoff: a delay of zero backs off, and a long delay stays as it is") {
  CHECK(restart_backoff({.delay = 0}, 5) == 0s);
  CHECK(restart_backoff({.delay = 0}, 6) == 200ms);
  CHECK(restart_backoff({.delay = 0}, UINT64_MAX) == kMaxBackoff);
  CHECK(restart_backoff({.delay = INT64_MAX}, 100) == kMaxBackoff);
  CrashLoop loop({.delay = nanoseconds(10min)});
  loop.cluster.advance(85min);
  CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(8, 600));
}

TEST_CASE("restart backoff: max attempts are all made at the delay, so the policy still gives up") {
  for (const Duration window : {Duration(0s), Duration(60s)}) {
    CrashLoop loop({.window = nanoseconds(window), .max_attempts = 10});
    loop.cluster.advance(1h);
    CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(10, 5));
  }
}

TEST_CASE("restart backoff: it applies if the window is too short for max attempts to be reached") {
  CrashLoop loop({.window = nanoseconds(8s), .max_attempts = 3});
  loop.cluster.advance(16min);
  CHECK(loop.gaps_in_seconds().back() == 300);
}

TEST_CASE("restart backoff: a task that exits with 0 always restarts after the delay") {
  CrashLoop loop;
  loop.broken = false;
  loop.cluster.should_complete = [](const ClusterTask&) { return true; };
  loop.cluster.advance(62s);
  CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(12, 5));
}

TEST_CASE("restart backoff: an update starts a task at once") {
  CrashLoop loop;
  loop.cluster.advance(6min);
  loop.broken = false;
  ServiceSpec next = loop.spec();
  SUBCASE("a new image") { next.task.container.image = "image:2"; }
  SUBCASE("--force") { ++next.task.force_update; }
  SUBCASE("a new constraint") { next.task.placement.constraints = {"node.hostname==a"}; }
  loop.cluster.advance(10s);
  REQUIRE(loop.cluster.running(loop.id).empty());
  loop.cluster.update(loop.id, next);
  loop.cluster.settle_now();
  REQUIRE(loop.cluster.running(loop.id).size() == 1);
  CHECK(loop.cluster.running(loop.id)[0].failures == 0);
}

TEST_CASE("restart backoff: scaling to zero and back starts a task at once") {
  CrashLoop loop;
  loop.cluster.advance(6min);
  loop.broken = false;
  for (const uint64_t replicas : {0, 1}) {
    loop.cluster.scale(loop.id, replicas);
    loop.cluster.settle_now();
  }
  CHECK(loop.cluster.running(loop.id).size() == 1);
}

TEST_CASE("restart backoff: the time that a task ran counts, and five minutes end the series") {
  CrashLoop loop;
  loop.cluster.advance(6min);
  loop.broken = false;
  while (loop.cluster.running(loop.id).empty()) loop.cluster.advance(30s);

  loop.cluster.advance(2min);
  loop.fail_running_task();
  loop.cluster.advance(4min);
  CHECK(loop.gaps_in_seconds().back() == 300);

  loop.cluster.advance(5min);
  loop.broken = true;
  loop.fail_running_task();
  loop.cluster.advance(12s);
  CHECK(loop.gaps_in_seconds().back() == 5);
}

}  // namespace panal
