#include "agent/worker.h"

#include <doctest/doctest.h>

#include "io/loop_test.h"

namespace panal {
namespace {

// A container has the ID of its task. It takes a second to start, and ten to stop.
class SlowExecutor final : public Executor {
 public:
  struct FakeContainer {
    std::vector<Mount> mounts;
    Stage stage = Stage::kNotStarted;
  };

  explicit SlowExecutor(Loop& loop) : loop_(loop) {}

  NodeDescription describe() override { return {}; }
  void interrupt() override { is_interrupted_ = true; }
  Task<Result<>> apply_tables(const Assignments&) override { co_return Result<>{}; }
  Task<Result<std::string>> prepare(ClusterTask task) override {
    co_await loop_.sleep(100ms);
    containers[task.meta.id].mounts = task.spec.container.mounts;
    co_return task.meta.id;
  }
  Task<Result<>> start(std::string id) override {
    co_await loop_.sleep(1s);
    containers.at(id).stage = Stage::kRunning;
    co_return Result<>{};
  }
  Task<Result<Exit>> wait(std::string id, std::function<void(bool, int)> on_health) override {
    on_health(/*healthy=*/true, /*pid=*/1);
    while (stage(id) == Stage::kRunning && !is_interrupted_) co_await loop_.sleep(100ms);
    co_return Exit{};
  }
  Task<Result<>> stop(std::string id) override {
    co_await loop_.sleep(10s);
    containers.at(id).stage = Stage::kExited;
    co_return Result<>{};
  }
  Task<Result<>> remove(std::string id) override {
    containers.erase(id);
    co_return Result<>{};
  }
  std::map<std::string, std::string> task_containers() override {
    std::map<std::string, std::string> ids;
    for (const auto& [id, container] : containers) ids[id] = id;
    return ids;
  }
  Stage stage(const std::string& id) override {
    return containers.contains(id) ? containers.at(id).stage : Stage::kNotStarted;
  }
  std::vector<Mount> mounts(const std::string& id) override { return containers.at(id).mounts; }

  std::map<std::string, FakeContainer> containers;

 private:
  Loop& loop_;
  bool is_interrupted_ = false;
};

std::vector<Mount> mounts_of_volume(const std::string& name) {
  Mount mount;
  mount.type = "volume";
  mount.source = name;
  return {mount};
}

struct WorkerNode {
  ~WorkerNode() {
    stop.cancel();
    executor.interrupt();
    loop.advance(1min);
  }

  void add_task(const std::string& id, const std::string& volume) {
    ClusterTask& task = assignments.tasks.emplace_back();
    task.meta.id = id;
    task.spec.container.mounts = mounts_of_volume(volume);
  }
  void remove_service_of(const std::string& id) {
    assignments.removed_service_tasks.emplace_back(id, "service");
  }
  void run_for(Duration duration) {
    worker.assign(assignments);
    loop.advance(duration);
  }
  bool runs(const std::string& id) { return executor.stage(id) == Executor::Stage::kRunning; }

  test::VirtualLoop loop;
  CancelToken stop;
  SlowExecutor executor{loop};
  TableApplier tables{loop, executor, stop, "node", [](const Assignments&) {}};
  std::map<std::string, TaskStatus> statuses;
  Worker worker{loop,    executor,
                stop,    tables,
                nullptr, [this](const std::string& id, const TaskStatus& status) { statuses[id] = status; }};
  Assignments assignments;
};

}  // namespace

TEST_CASE("worker: a task waits until the task of a removed service no longer writes its data") {
  WorkerNode node;
  node.add_task("old", "data");
  SUBCASE("the old task runs") { node.run_for(1min); }
  SUBCASE("the old task is starting") { node.run_for(500ms); }
  node.remove_service_of("old");
  node.add_task("new", "data");
  node.add_task("unrelated", "other");
  node.run_for(1min);
  CHECK(node.runs("unrelated"));
  CHECK_FALSE(node.runs("new"));
  CHECK(node.statuses.at("new").wait_reason == WaitReason::kPreviousTask);

  node.assignments.tasks.front().desired_state = TaskState::kRemove;
  node.run_for(9s);
  CHECK_FALSE(node.runs("new"));
  node.run_for(1min);
  CHECK(node.runs("new"));
  CHECK(node.statuses.at("new").error.empty());
}

TEST_CASE("worker: the task of a removed service does not begin to write") {
  WorkerNode node;
  node.add_task("old", "data");
  node.run_for(50ms);
  node.remove_service_of("old");
  node.add_task("new", "data");
  node.run_for(2s);
  CHECK(node.statuses.at("old").state == TaskState::kShutdown);
  CHECK(node.runs("new"));
}

TEST_CASE("worker: after a restart, a task waits for a container that is no longer assigned") {
  WorkerNode node;
  node.executor.containers["old"] = {mounts_of_volume("data"), Executor::Stage::kRunning};
  node.add_task("new", "data");
  node.run_for(9s);
  CHECK_FALSE(node.runs("new"));
  node.run_for(1min);
  CHECK(node.runs("new"));
}

TEST_CASE("worker: a task does not wait for a stopping task whose service exists") {
  WorkerNode node;
  node.add_task("old", "data");
  node.run_for(1min);
  node.assignments.tasks.front().desired_state = TaskState::kRemove;
  node.add_task("new", "data");
  node.run_for(2s);
  CHECK(node.runs("old"));
  CHECK(node.runs("new"));
}

}  // namespace panal
