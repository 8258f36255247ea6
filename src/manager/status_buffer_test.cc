#include "manager/status_buffer.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

// The task "t" is starting on the node "a".
struct StatusFixture {
  Store store;
  TaskStatusBuffer buffer;

  StatusFixture() {
    ClusterTask& task = store.tasks["t"];
    task.meta.id = "t";
    task.node_id = "a";
    task.status.state = TaskState::kStarting;
  }

  // Returns the status that the leader would commit.
  std::optional<TaskStatus> drain() {
    Command command;
    buffer.drain_into(command, store, WallTime(100s));
    if (command.empty()) return std::nullopt;
    return std::get<ClusterTask>(*command.changes.at(0).object).status;
  }
};

}  // namespace

TEST_CASE("status buffer: a status gets the leader's time and a bounded error text") {
  StatusFixture f;
  const std::string error(100'000, 'x');
  f.buffer.record(f.store, "a", "t", {.state = TaskState::kFailed, .time = WallTime(5s), .error = error});
  const auto status = f.drain();
  REQUIRE(status.has_value());
  CHECK((status->time == WallTime(100s)));
  CHECK(status->error.size() == 8192);
  CHECK(!f.drain().has_value());
}

TEST_CASE("status buffer: reports from other nodes, for unknown tasks and of earlier states are ignored") {
  StatusFixture f;
  f.buffer.record(f.store, "b", "t", {.state = TaskState::kFailed});
  f.buffer.record(f.store, "a", "unknown", {.state = TaskState::kFailed});
  f.buffer.record(f.store, "a", "t", {.state = TaskState::kPreparing});
  CHECK(!f.drain().has_value());
}

TEST_CASE("status buffer: restoring after a failed command keeps a newer report") {
  StatusFixture f;
  f.buffer.record(f.store, "a", "t", {.state = TaskState::kRunning});
  const TaskStatusBuffer earlier = f.buffer;
  CHECK(f.drain().has_value());
  f.buffer.restore(earlier);
  CHECK((f.drain().value().state == TaskState::kRunning));

  f.buffer.record(f.store, "a", "t", {.state = TaskState::kComplete});
  f.buffer.restore(earlier);
  CHECK((f.drain().value().state == TaskState::kComplete));
}

}  // namespace panal
