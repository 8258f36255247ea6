#include "swarm/orchestrator/jobs.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static std::string add_job(Cluster& c, uint64_t total, uint64_t max_concurrent) {
  ServiceSpec s = c.make_spec("job", 1);
  s.mode = ServiceMode::kReplicatedJob;
  s.total_completions = total;
  s.max_concurrent = max_concurrent;
  return c.add_service(s);
}
static bool is_complete(const ClusterTask& task) { return task.status.state == TaskState::kComplete; }
static bool is_alive(const ClusterTask& task) { return !is_terminal(task.status.state); }

TEST_CASE("a replicated job completes its tasks within its concurrency limit, and then stops") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.should_complete = [](const ClusterTask& task) { return task.status.state == TaskState::kRunning; };
  const auto id = add_job(c, 7, 2);
  size_t max_count = 0;
  c.on_write = [&](const Store&) { max_count = std::max(max_count, c.tasks(id, is_alive).size()); };
  c.settle();
  CHECK(max_count == 2);
  CHECK(c.tasks(id, is_complete).size() == 7);
  CHECK(c.tasks(id).size() == 7);
  const JobProgress done = job_progress(c.store, c.store.services.at(id));
  CHECK(done.completed == 7);
  CHECK(done.running == 0);
  CHECK(done.desired == 2);
  c.set_state("a", NodeState::kDown);
  c.settle();
  CHECK(c.tasks(id).size() == 7);
}

TEST_CASE("a job retries failed tasks but never completed ones, even with the condition any") {
  for (const RestartCondition condition :
       {RestartCondition::kAny, RestartCondition::kOnFailure, RestartCondition::kNone}) {
    CAPTURE(name_of(condition));
    Cluster c;
    c.add_node("a");
    ServiceSpec s = c.make_spec("job", 1);
    s.mode = ServiceMode::kReplicatedJob;
    s.total_completions = s.max_concurrent = 3;
    s.task.restart.condition = condition;
    c.should_fail = [](const ClusterTask& task) { return task.slot == 2 && task.attempt < 2; };
    c.should_complete = [](const ClusterTask& task) { return task.slot != 2 || task.attempt >= 2; };
    const auto id = c.add_service(s);
    c.settle(5min);
    CHECK(c.tasks(id, is_complete).size() == (condition == RestartCondition::kNone ? 2 : 3));
    CHECK(c.tasks(id).size() == (condition == RestartCondition::kNone ? 3 : 5));
  }
}

TEST_CASE("each update starts a job's next iteration, and earlier runs stay as history") {
  Cluster c;
  c.add_node("a");
  c.should_complete = [](const ClusterTask&) { return true; };
  const auto id = add_job(c, 2, 1);
  c.settle();
  const auto before = c.store.services.at(id);
  c.update(id, before.spec);
  CHECK(c.store.services.at(id).spec_version == before.spec_version + 1);
  CHECK(!c.store.services.at(id).update.has_value());
  c.settle();
  CHECK(c.tasks(id, is_complete).size() == 4);
  CHECK(job_progress(c.store, c.store.services.at(id)).completed == 2);

  c.set_history_limit(3);
  for (int run = 0; run < 4; ++run) {
    c.update(id, before.spec);
    c.settle();
  }
  CHECK(c.tasks(id, is_complete).size() == 6);
  for (const auto& task : c.tasks(id)) CHECK(task.spec_version + 3 > c.store.services.at(id).spec_version);
}

TEST_CASE("a global job runs once on each node, including one that becomes available later") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_node("c");
  c.set_availability("c", Availability::kPause);
  c.should_complete = [](const ClusterTask&) { return true; };
  ServiceSpec s = c.make_spec("job", 1);
  s.mode = ServiceMode::kGlobalJob;
  const auto id = c.add_service(s);
  c.settle();
  CHECK(c.tasks(id, is_complete).size() == 2);
  c.set_availability("a", Availability::kDrain);
  c.set_availability("a", Availability::kActive);
  c.set_availability("c", Availability::kActive);
  c.settle();
  CHECK(c.tasks(id).size() == 3);
  CHECK(c.tasks(id, is_complete).size() == 3);
}

TEST_CASE("a job's task on a drained node restarts on another node") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = add_job(c, 1, 1);
  c.settle_now();
  REQUIRE(c.running(id).size() == 1);
  const std::string node = c.running(id)[0].node_id;
  c.set_availability(node, Availability::kDrain);
  c.settle();
  REQUIRE(c.running(id).size() == 1);
  CHECK(c.running(id)[0].node_id != node);
}

}  // namespace panal
