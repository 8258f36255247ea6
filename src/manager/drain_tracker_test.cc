#include "manager/drain_tracker.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("drain tracker: a task is drained when all nodes have the new tables, or after the timeout") {
  ClusterTask task;
  task.meta.id = "t";
  task.serving = false;
  Command command;
  command.put(Kind::kTask, task);
  Store store;
  REQUIRE(store.apply(7, command).has_value());
  const ClusterTask& draining = store.tasks.at("t");

  const MonoTime start{1000s};
  DrainTracker drains;
  drains.update(store, start);
  CHECK(drains.has_draining_tasks());

  SUBCASE("a node has not acknowledged the write") {
    drains.acks().expect("a", 7);
    drains.update(store, start + 4s);
    CHECK(!drains.is_drained(draining, start + 4s));
    CHECK(drains.is_drained(draining, start + 5s));
    drains.acks().acknowledge("a", 7);
  }
  SUBCASE("a node's ingress proxy defers the timeout, but not forever") {
    drains.acks().expect("a", 7);
    drains.hold(10s, start);
    CHECK(!drains.is_drained(draining, start + 9s));
    CHECK(drains.is_drained(draining, start + 10s));
    drains.hold(1h, start + 20s);
    CHECK(!drains.is_drained(draining, start + 24s));
    CHECK(drains.is_drained(draining, start + 25s));
    drains.acks().acknowledge("a", 7);
  }
  SUBCASE("the nodes have not been notified of the write yet") {
    drains.defer_broadcast(7);
    drains.defer_broadcast(9);
    CHECK(!drains.is_drained(draining, start));
    CHECK(drains.take_deferred_broadcast().value_or(0) == 7);
  }
  CHECK(drains.is_drained(draining, start));
}

}  // namespace panal
