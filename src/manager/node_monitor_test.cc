#include "manager/node_monitor.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

// A leader whose store has the worker "a". The heartbeat timeout is 15 seconds.
struct MonitorFixture {
  Store store;
  NodeMonitor monitor{store, 60};
  MonoTime now{1000s};

  MonitorFixture() {
    store.cluster.heartbeat_ns = Duration(5s).count();
    Node node;
    node.meta.id = "a";
    node.state = NodeState::kReady;
    Command command;
    command.put(Kind::kNode, node);
    REQUIRE(store.apply(1, command).has_value());
    monitor.begin_term(now);
  }

  Command plan() {
    Command command;
    monitor.add_changes(command, now, WallTime(now.time_since_epoch()),
                        [](uint64_t) { return NodeMonitor::RaftStatus{}; });
    return command;
  }

  // Advances the time, commits the monitor's changes and returns the node.
  const Node& after(Duration elapsed) {
    now += elapsed;
    REQUIRE(store.apply(store.index + 1, plan()).has_value());
    return store.nodes.at("a");
  }
};

}  // namespace

TEST_CASE("node monitor: a node that never connects to a new leader is down after the grace period") {
  MonitorFixture f;
  CHECK((f.after(0s).state == NodeState::kReady));
  CHECK((f.monitor.time_to_next_timeout(f.now, 1h) == kLeaderGrace));
  CHECK((f.after(kLeaderGrace - 1s).state == NodeState::kReady));
  CHECK((f.after(1s).state == NodeState::kDown));
  CHECK(f.after(0s).message == "heartbeat failure");
}

TEST_CASE("node monitor: a silent session times out, and the next heartbeat makes the node ready again") {
  MonitorFixture f;
  f.monitor.on_connected("a", {}, f.now);
  CHECK((f.after(14s).state == NodeState::kReady));
  CHECK((f.after(1s).state == NodeState::kDown));
  f.monitor.on_heartbeat("a", f.now);
  CHECK((f.after(0s).state == NodeState::kReady));
  CHECK(f.plan().empty());
}

TEST_CASE("node monitor: a larger heartbeat scale extends the timeout of a session") {
  MonitorFixture f;
  f.monitor.on_connected("a", {}, f.now);
  f.monitor.on_heartbeat_scaled("a", 10);
  CHECK((f.after(kMinHeartbeatTimeout * 10 - 1s).state == NodeState::kReady));
  CHECK((f.after(1s).state == NodeState::kDown));
}

TEST_CASE("node monitor: a node that has left is down at once") {
  MonitorFixture f;
  f.monitor.on_connected("a", {}, f.now);
  f.monitor.on_left("a");
  CHECK((f.after(0s).state == NodeState::kDown));
  const Node departed = f.after(0s);
  CHECK(departed.message == "left the swarm");
  CHECK((departed.down_cause == DownCause::kLeftSwarm));
}

TEST_CASE("node monitor: the restart grace of a daemon ends when it reconnects") {
  MonitorFixture f;
  f.monitor.on_connected("a", {}, f.now);
  f.monitor.on_restarting("a");
  f.monitor.on_disconnected("a");
  CHECK((f.after(0s).restart_grace_until != WallTime{}));
  f.monitor.on_connected("a", {}, f.now);
  CHECK((f.after(0s).restart_grace_until == WallTime{}));
}

TEST_CASE("node monitor: a hello survives a command that fails") {
  MonitorFixture f;
  AgentMessage hello;
  hello.address = "192.0.2.7";
  f.monitor.on_connected("a", hello, f.now);
  const NodeMonitor::Pending pending = f.monitor.pending();
  CHECK(!f.plan().empty());
  CHECK(f.plan().empty());
  f.monitor.restore(pending);
  CHECK(f.after(0s).address == "192.0.2.7");
}

TEST_CASE("node monitor: a node with local volumes is expected for a while after an outage") {
  MonitorFixture f;
  f.store.nodes.at("a").local_volumes = {{"data", "db"}};
  SUBCASE("without an outage, it is only down") {
    f.after(0s);
    CHECK(!f.after(kLeaderGrace).is_in_boot_grace);
  }
  SUBCASE("it has announced its shutdown, and may have only bind mounts") {
    f.store.nodes.at("a").local_volumes.clear();
    f.monitor.on_shutdown("a");
    f.after(0s);
    CHECK(f.after(kLeaderGrace).is_in_boot_grace);
    CHECK(!f.after(NodeMonitor::kBootGrace).is_in_boot_grace);
  }
  SUBCASE("it stays away") {
    f.monitor.on_outage_ending();
    f.after(0s);
    CHECK(f.after(kLeaderGrace).is_in_boot_grace);
    CHECK(!f.after(NodeMonitor::kBootGrace).is_in_boot_grace);
    f.monitor.on_outage_ending();  // Another node that flaps does not extend the wait.
    CHECK(!f.after(1s).is_in_boot_grace);
  }
  SUBCASE("it was already down, and then connects") {
    f.after(0s);
    f.after(kLeaderGrace);
    f.monitor.on_outage_ending();
    CHECK(f.after(1s).is_in_boot_grace);
    f.monitor.on_connected("a", {}, f.now);
    CHECK(!f.after(0s).is_in_boot_grace);
  }
}

}  // namespace panal
