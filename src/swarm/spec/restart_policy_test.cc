#include "swarm/spec/restart_policy.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

/// A one-node cluster whose service fails at every start, and the times of these starts.
struct CrashLoop {
  explicit CrashLoop(const TaskRestartPolicy& policy = {}) {
    c.node("a");
    c.breaks = [this](const ClusterTask& t) { return broken && t.spec.container.image == "image:1"; };
    c.check = [this](const Store&) {
      for (const auto& [task_id, t] : c.store.tasks)
        if (t.status.state >= TaskState::kAssigned && !t.node_id.empty() && seen.insert(task_id).second)
          starts.push_back(c.now);
    };
    ServiceSpec spec = c.spec("web", 1);
    spec.task.restart = policy;
    id = c.service(spec);
  }
  std::vector<int64_t> gaps_in_seconds() const {
    std::vector<int64_t> gaps;
    for (size_t i = 1; i < starts.size(); ++i) gaps.push_back((starts[i] - starts[i - 1]) / 1s);
    return gaps;
  }
  ServiceSpec spec() const { return c.store.services.at(id).spec; }
  void fail_running_task() {
    ClusterTask t = c.running(id).at(0);
    TaskStatus status = t.status;
    status.state = TaskState::kFailed;
    note_status(t, status, c.now);
    c.put(Kind::kTask, t);
  }

  Cluster c;
  std::string id;
  bool broken = true;
  std::set<std::string> seen;
  std::vector<WallTime> starts;
};

constexpr int64_t nanoseconds(Duration d) { return d.count(); }

}  // namespace

TEST_CASE("restart backoff: five restarts keep the delay, then the wait grows to 15 minutes") {
  CrashLoop loop;
  loop.c.pass(100min);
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
  loop.c.pass(85min);
  CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(8, 600));
}

TEST_CASE("restart backoff: max attempts are all made at the delay, so the policy still gives up") {
  for (const Duration window : {Duration(0s), Duration(60s)}) {
    CrashLoop loop({.window = nanoseconds(window), .max_attempts = 10});
    loop.c.pass(1h);
    CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(10, 5));
  }
}

TEST_CASE("restart backoff: it applies if the window is too short for max attempts to be reached") {
  CrashLoop loop({.window = nanoseconds(8s), .max_attempts = 3});
  loop.c.pass(16min);
  CHECK(loop.gaps_in_seconds().back() == 300);
}

TEST_CASE("restart backoff: a task that exits with 0 always restarts after the delay") {
  CrashLoop loop;
  loop.broken = false;
  loop.c.ends = [](const ClusterTask&) { return true; };
  loop.c.pass(62s);
  CHECK(loop.gaps_in_seconds() == std::vector<int64_t>(12, 5));
}

TEST_CASE("restart backoff: an update starts a task at once") {
  CrashLoop loop;
  loop.c.pass(6min);
  loop.broken = false;
  ServiceSpec next = loop.spec();
  SUBCASE("a new image") { next.task.container.image = "image:2"; }
  SUBCASE("--force") { ++next.task.force_update; }
  SUBCASE("a new constraint") { next.task.placement.constraints = {"node.hostname==a"}; }
  loop.c.pass(10s);
  REQUIRE(loop.c.running(loop.id).empty());
  loop.c.update(loop.id, next);
  loop.c.settle_now();
  REQUIRE(loop.c.running(loop.id).size() == 1);
  CHECK(loop.c.running(loop.id)[0].failures == 0);
}

TEST_CASE("restart backoff: scaling to zero and back starts a task at once") {
  CrashLoop loop;
  loop.c.pass(6min);
  loop.broken = false;
  for (const uint64_t replicas : {0, 1}) {
    loop.c.scale(loop.id, replicas);
    loop.c.settle_now();
  }
  CHECK(loop.c.running(loop.id).size() == 1);
}

TEST_CASE("restart backoff: the time that a task ran counts, and five minutes end the series") {
  CrashLoop loop;
  loop.c.pass(6min);
  loop.broken = false;
  while (loop.c.running(loop.id).empty()) loop.c.pass(30s);

  loop.c.pass(2min);
  loop.fail_running_task();
  loop.c.pass(4min);
  CHECK(loop.gaps_in_seconds().back() == 300);

  loop.c.pass(5min);
  loop.broken = true;
  loop.fail_running_task();
  loop.c.pass(12s);
  CHECK(loop.gaps_in_seconds().back() == 5);
}

}  // namespace panal
