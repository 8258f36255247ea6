#include "network/neighbor_monitor.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace panal {

namespace {

using Trust = NeighborMonitor::Trust;

// Runs probe rounds against nodes that a test can make unreachable.
struct ProbeFixture {
  NeighborMonitor monitor;
  NeighborMonitor::Policy policy;
  std::set<std::string> nodes{"a", "b"}, active{"a", "b"}, unreachable;
  MonoTime now{1h};
  std::vector<std::string> probed;
  size_t probe_count = 0;
  std::vector<std::set<std::string>> in_flight =
      std::vector<std::set<std::string>>(1);  // Its length is the latency in rounds.

  void set_nodes() {
    std::map<std::string, NeighborMonitor::Policy> policies;
    for (const auto& name : nodes) policies[name] = policy;
    monitor.set_nodes(policies);
  }
  // Like the daemon, it calls next_round() only when the monitor needs it.
  void advance() {
    const Duration rtt = NeighborMonitor::kProbeInterval * in_flight.size() - 1ms;
    for (const auto& name : in_flight.front()) monitor.on_response(name, rtt, now);
    in_flight.erase(in_flight.begin());
    const auto due_at = monitor.next_round_at();
    probed.clear();
    if (!active.empty() || (due_at && *due_at <= now)) probed = monitor.next_round(active, now);
    probe_count += probed.size();
    std::set<std::string> responses;
    for (const auto& name : probed)
      if (!unreachable.contains(name)) responses.insert(name);
    in_flight.push_back(responses);
    now += NeighborMonitor::kProbeInterval;
  }
  void round() { rounds(1); }
  void rounds(int count) {
    set_nodes();
    for (int i = 0; i < count; ++i) advance();
  }
  int rounds_until(bool silent) {
    int count = 0;
    for (; monitor.silent().contains("a") != silent && count < 1000; ++count) round();
    return count;
  }
};

constexpr int kRoundsInTenMinutes = 4000;

}  // namespace

TEST_CASE("a silent neighbor is detected within 0.6 s and recovers when it responds") {
  ProbeFixture fixture;
  fixture.rounds(10);
  CHECK(fixture.monitor.silent().empty());
  fixture.unreachable = {"a"};
  CHECK(fixture.rounds_until(true) * NeighborMonitor::kProbeInterval <= 600ms);
  CHECK(fixture.monitor.silent() == std::set<std::string>{"a"});
  fixture.unreachable = {};
  CHECK(fixture.rounds_until(false) * NeighborMonitor::kProbeInterval <= 1s);
}

TEST_CASE("two lost responses do not make a neighbor silent, but cause extra probes") {
  ProbeFixture fixture;
  fixture.rounds(5);
  fixture.unreachable = {"a"};
  fixture.rounds(3);
  CHECK(std::count(fixture.probed.begin(), fixture.probed.end(), "a") == 3);
  CHECK(std::count(fixture.probed.begin(), fixture.probed.end(), "b") == 1);
  fixture.unreachable = {};
  fixture.rounds(20);
  CHECK(fixture.monitor.silent().empty());
}

TEST_CASE("a flapping neighbor needs longer to recover each time") {
  ProbeFixture fixture;
  fixture.rounds(5);
  int last = 0;
  for (int failure = 0; failure < 5; ++failure) {
    fixture.unreachable = {"a"};
    fixture.rounds_until(true);
    fixture.unreachable = {};
    const int needed = fixture.rounds_until(false);
    CHECK(needed > last);
    last = needed;
  }
  fixture.now += 10min;  // Resets the failure count.
  fixture.unreachable = {"a"};
  fixture.rounds_until(true);
  fixture.unreachable = {};
  CHECK(fixture.rounds_until(false) <= 5);
}

TEST_CASE("a neighbor that never responded becomes silent, and its first response ends that at once") {
  ProbeFixture fixture;
  fixture.unreachable = {"a"};
  CHECK(fixture.rounds_until(true) * NeighborMonitor::kProbeInterval <= 600ms);
  fixture.unreachable = {};
  CHECK(fixture.rounds_until(false) == 2);
}

TEST_CASE("a neighbor is unconfirmed until it responds or becomes silent, even without traffic") {
  ProbeFixture fixture;
  fixture.policy = {.trust = Trust::kAfterResponse, .idle_interval = 3s};
  fixture.active = {};
  fixture.unreachable = {"a"};
  fixture.set_nodes();
  CHECK(fixture.monitor.unconfirmed() == fixture.nodes);
  for (int i = 0; i < 200; ++i) {
    fixture.round();
    REQUIRE(fixture.monitor.unconfirmed().contains("a") != fixture.monitor.silent().contains("a"));
  }
  CHECK(fixture.monitor.unconfirmed().empty());
  CHECK(fixture.monitor.silent() == std::set<std::string>{"a"});
}

TEST_CASE("an idle neighbor gets one probe per interval, and its failure is detected") {
  ProbeFixture fixture;
  fixture.policy.idle_interval = 3s;
  fixture.active = {};
  fixture.rounds(kRoundsInTenMinutes);
  CHECK(fixture.probe_count >= 2 * 200);
  CHECK(fixture.probe_count <= 2 * 201);
  fixture.unreachable = {"a"};
  CHECK(fixture.rounds_until(true) * NeighborMonitor::kProbeInterval <= 3s + 600ms);
}

TEST_CASE("thousands of idle neighbors are not probed, and silent ones at most ten per second") {
  ProbeFixture fixture;
  fixture.active = fixture.nodes = {};
  for (int i = 0; i < 3000; ++i) fixture.nodes.insert(std::to_string(i));
  fixture.unreachable = fixture.nodes;
  fixture.rounds(100);
  CHECK(fixture.probe_count == 0);

  fixture.active = fixture.nodes;
  fixture.rounds(5);
  CHECK(fixture.monitor.silent().size() == 3000);
  fixture.active = {};
  fixture.probe_count = 0;
  fixture.rounds(kRoundsInTenMinutes);
  CHECK(fixture.probe_count >= 3000);
  CHECK(fixture.probe_count <= 6000);
}

TEST_CASE("the failure of a neighbor that is no longer needed is forgotten") {
  ProbeFixture fixture;
  fixture.policy.remembers_failure = false;
  fixture.unreachable = {"a"};
  fixture.rounds_until(true);
  fixture.active = {};
  fixture.rounds(2);
  CHECK(fixture.monitor.silent().empty());
  CHECK(!fixture.monitor.next_round_at());
}

TEST_CASE("a responsive neighbor that receives no traffic is not probed") {
  ProbeFixture fixture;
  fixture.active = {};
  fixture.rounds(10);
  CHECK(fixture.probed.empty());
}

TEST_CASE("a neighbor with high latency is not marked silent") {
  ProbeFixture fixture;
  fixture.in_flight.resize(6);  // 0.9 s
  fixture.rounds(30);
  CHECK(fixture.monitor.silent().empty());
  fixture.active = {};
  fixture.rounds(30);
  fixture.active = {"a", "b"};
  fixture.rounds(30);
  CHECK(fixture.monitor.silent().empty());
  fixture.unreachable = {"a"};
  fixture.rounds_until(true);
  CHECK(fixture.monitor.silent() == std::set<std::string>{"a"});
}

TEST_CASE("a silent idle neighbor is probed periodically until it recovers") {
  ProbeFixture fixture;
  fixture.rounds(10);
  fixture.unreachable = {"a"};
  fixture.rounds_until(true);
  fixture.active = {};
  int probed = 0;
  for (int i = 0; i < 100; ++i) {
    fixture.round();
    probed += static_cast<int>(fixture.probed.size());
  }
  CHECK(probed > 5);
  CHECK(probed <= 16);
  fixture.unreachable = {};
  CHECK(fixture.rounds_until(false) < 40);
}

TEST_CASE("a removed neighbor is no longer reported as silent") {
  ProbeFixture fixture;
  fixture.rounds(5);
  fixture.unreachable = {"a"};
  fixture.rounds_until(true);
  fixture.nodes = {"b"};
  fixture.round();
  CHECK(fixture.monitor.silent().empty());
}

}  // namespace panal
