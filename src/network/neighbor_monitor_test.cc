#include "network/neighbor_monitor.h"

#include <doctest/doctest.h>

namespace panal {

namespace {

// Runs probe rounds against nodes that a test can make unreachable.
struct ProbeFixture {
  NeighborMonitor monitor;
  std::set<std::string> nodes{"a", "b"}, active{"a", "b"}, unreachable;
  MonoTime now{1h};
  std::vector<std::string> probed;
  std::vector<std::set<std::string>> in_flight =
      std::vector<std::set<std::string>>(1);  // Its length is the latency in rounds.

  void round() {
    std::set<std::string> responded = in_flight.front();
    in_flight.erase(in_flight.begin());
    monitor.set_nodes(nodes);
    probed = monitor.next_round(active, responded, now);
    std::set<std::string> responses(probed.begin(), probed.end());
    for (const auto& name : unreachable) responses.erase(name);
    in_flight.push_back(responses);
    now += NeighborMonitor::kProbeInterval;
  }
  void rounds(int count) {
    for (int i = 0; i < count; ++i) round();
  }
  int rounds_until(bool silent) {
    int count = 0;
    for (; monitor.silent().contains("a") != silent && count < 1000; ++count) round();
    return count;
  }
};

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

TEST_CASE("a neighbor that never responded is not marked silent, and is rarely probed while idle") {
  ProbeFixture fixture;
  fixture.unreachable = {"a", "b"};
  fixture.rounds(50);
  CHECK(fixture.monitor.silent().empty());
  fixture.active = {};
  int probed = 0;
  for (int i = 0; i < 100; ++i) {
    fixture.round();
    probed += static_cast<int>(fixture.probed.size());
  }
  CHECK(probed <= 2 * 16);
  probed = 0;
  for (int i = 0; i < 4000; ++i) {  // ten minutes
    fixture.round();
    probed += static_cast<int>(fixture.probed.size());
  }
  CHECK(probed <= 2 * 16);
}

TEST_CASE("thousands of unresponsive neighbors are probed once, and then at most ten per second") {
  ProbeFixture fixture;
  fixture.active = fixture.nodes = {};
  fixture.now = MonoTime{5min};  // The host has just booted.
  for (int i = 0; i < 3000; ++i) fixture.nodes.insert(std::to_string(i));
  fixture.unreachable = fixture.nodes;
  fixture.round();
  CHECK(fixture.probed.size() == 3000);
  size_t probed = 0;
  for (int i = 0; i < 4000; ++i) {  // ten minutes
    fixture.round();
    probed += fixture.probed.size();
  }
  CHECK(probed >= 3000);
  CHECK(probed <= 6000);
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
