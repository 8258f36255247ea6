#include "api/metrics/cluster_counters.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

const WallTime kStart{1000s};

struct CountedStore {
  Store store;
  ClusterCounters counters{kStart};

  CountedStore() {
    Node node;
    node.meta.id = "node";
    node.state = NodeState::kReady;
    put(Kind::kNode, node);
    Service service;
    service.meta.id = "web";
    put(Kind::kService, service);
  }

  void apply(const Command& command) {
    counters.prepare(store, &command);
    if (store.apply(store.index + 1, command)) counters.applied();
  }

  void put(Kind kind, Object object, WallTime time = kStart) {
    Command command;
    command.time = time;
    command.put(kind, std::move(object));
    apply(command);
  }

  ClusterTask start_task(uint64_t slot = 1, uint64_t run = 1) {
    ClusterTask task;
    task.meta.id = "task" + std::to_string(store.index);
    task.service_id = "web";
    task.node_id = "node";
    task.slot = slot;
    task.spec_version = run;
    task.status.state = TaskState::kRunning;
    put(Kind::kTask, task);
    return task;
  }

  ClusterTask end_task(ClusterTask task, TaskStatus status, WallTime time = kStart) {
    task.status = std::move(status);
    put(Kind::kTask, task, time);
    return task;
  }
};

}  // namespace

TEST_CASE("metrics: each failure counts once, under its reason") {
  CountedStore counted;
  const auto fail_with = [&counted](TaskState state, FailureCause cause) {
    return counted.end_task(counted.start_task(), {.state = state, .failure_cause = cause});
  };
  ClusterTask failed = fail_with(TaskState::kFailed, FailureCause::kNone);
  failed.desired_state = TaskState::kShutdown;
  counted.put(Kind::kTask, failed);
  fail_with(TaskState::kFailed, FailureCause::kOutOfMemory);
  fail_with(TaskState::kFailed, FailureCause::kUnhealthy);
  fail_with(TaskState::kFailed, FailureCause::kStartFailed);
  fail_with(TaskState::kRejected, FailureCause::kNone);
  fail_with(TaskState::kComplete, FailureCause::kNone);
  CHECK(counted.counters.failures("web") == FailureCounts{1, 1, 1, 1, 1, 0});

  ClusterTask lost = counted.start_task();
  Node node = *counted.store.node("node");
  node.state = NodeState::kDown;
  counted.put(Kind::kNode, node);
  lost.desired_state = TaskState::kShutdown;
  counted.put(Kind::kTask, lost);
  counted.end_task(lost, {.state = TaskState::kFailed});  // the node returns and reports
  CHECK(counted.counters.failures("web") == FailureCounts{1, 1, 1, 1, 1, 1});
}

TEST_CASE("metrics: replayed and void commands and ordinary stops are not failures") {
  CountedStore counted;
  counted.end_task(counted.start_task(), {.state = TaskState::kFailed}, kStart - 1s);

  ClusterTask task = counted.start_task();
  task.status.state = TaskState::kFailed;
  Command stale;
  stale.time = kStart;
  stale.base_index = counted.store.index - 1;
  stale.put(Kind::kTask, task);
  counted.apply(stale);

  ClusterTask stopped = counted.start_task();
  stopped.desired_state = TaskState::kShutdown;
  counted.put(Kind::kTask, stopped);
  CHECK(counted.counters.failures("web") == FailureCounts{});
}

TEST_CASE("metrics: a job succeeds with its last slot, and the time outlives the history") {
  CountedStore counted;
  Service job = *counted.store.service("web");
  job.spec.mode = ServiceMode::kReplicatedJob;
  job.spec.total_completions = 2;
  counted.put(Kind::kService, job);

  const ClusterTask first =
      counted.end_task(counted.start_task(1), {.state = TaskState::kComplete, .time = kStart + 5s});
  counted.end_task(counted.start_task(2), {.state = TaskState::kFailed, .time = kStart + 6s});
  counted.counters.refresh(counted.store);
  CHECK(counted.counters.last_job_success("web") == WallTime{});

  counted.end_task(counted.start_task(2), {.state = TaskState::kComplete, .time = kStart + 9s});
  counted.end_task(counted.start_task(1, 2), {.state = TaskState::kComplete, .time = kStart + 20s});
  counted.counters.refresh(counted.store);
  CHECK(counted.counters.last_job_success("web") == kStart + 9s);

  Command trim;
  trim.remove(Kind::kTask, first.meta.id);
  counted.apply(trim);
  counted.counters.refresh(counted.store);
  CHECK(counted.counters.last_job_success("web") == kStart + 9s);
}

}  // namespace panal
