#include "agent/facts/port_watch.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace panal {
namespace {

// A container that is ready at the time 0.
struct WatchedServer {
  PortWatch watch{MonoTime()};
  TcpListeners listeners;

  WatchedServer(std::set<uint16_t> published, std::set<uint16_t> routed) {
    watch.expect({std::move(published), std::move(routed), MonoTime()}, MonoTime());
  }
  // Performs the looks that are due, and returns their number.
  int look_until(Duration end) {
    int looks = 0;
    for (; watch.next_look() <= MonoTime(end); ++looks) watch.record(&listeners, watch.next_look());
    return looks;
  }
  bool is_reachable(uint16_t port) const { return std::ranges::count(watch.facts()->reachable, port) > 0; }
};

}  // namespace

TEST_CASE("port watch: an open port is read at each threshold of the uptime, and once a minute") {
  WatchedServer server({80}, {});
  server.listeners = {{80}, {80, 9000}};
  CHECK(server.look_until(29s) == 1);
  CHECK(server.watch.facts().value() == PortFacts{{80}, {9000}, Uptime::kShort});
  CHECK(server.look_until(30s) == 1);
  CHECK(server.watch.facts()->uptime == Uptime::kSettled);
  CHECK(server.look_until(5min) == 5);
  CHECK(server.watch.facts()->uptime == Uptime::kLong);
}

TEST_CASE("port watch: a slow start and a fix are noticed within ten seconds") {
  for (const Duration delay : {Duration(3s), Duration(3min), Duration(10min)}) {
    WatchedServer server({443}, {80});
    server.listeners.reachable = {443};
    server.look_until(delay);
    server.listeners.reachable = {80, 443};
    server.look_until(delay + 10s);
    CHECK(server.is_reachable(80));
  }
}

TEST_CASE("port watch: ports that are never used settle to one look a minute") {
  WatchedServer some_unused({80, 443}, {});
  some_unused.listeners.reachable = {80};
  some_unused.look_until(5min);
  CHECK(some_unused.look_until(15min) == 10);

  WatchedServer all_unused({80}, {});
  all_unused.look_until(20min);
  CHECK(all_unused.look_until(30min) == 10);
}

TEST_CASE("port watch: a port counts as closed only after a second look") {
  WatchedServer server({80}, {});
  server.listeners.reachable = {80};
  server.look_until(59min);
  server.listeners.reachable.clear();
  CHECK(server.look_until(1h) == 1);
  server.watch.record(&server.listeners, MonoTime(1h + 1s));
  CHECK(server.is_reachable(80));
  server.listeners.reachable = {80};
  server.look_until(1h + 10s);

  server.listeners = {{}, {80}};
  server.look_until(61min);
  CHECK(server.watch.facts().value() == PortFacts{{80}, {}, Uptime::kLong});
  server.look_until(61min + 5s);
  CHECK(server.watch.facts().value() == PortFacts{{}, {80}, Uptime::kLong});

  server.listeners.reachable = {80};
  server.look_until(61min + 15s);
  CHECK(server.is_reachable(80));
}

TEST_CASE("port watch: the ports are unknown after a failed look") {
  WatchedServer server({80}, {});
  server.look_until(10s);
  server.watch.record(nullptr, MonoTime(30s));
  CHECK_FALSE(server.watch.facts().has_value());
  CHECK(server.watch.next_look() > MonoTime(30s));
}

TEST_CASE("port watch: a port is lost only if it was meant to stay open") {
  WatchedServer server({80, 443, 9100}, {});
  const auto listen_until = [&server](std::set<uint16_t> ports, Duration end) {
    server.listeners.reachable = std::move(ports);
    server.look_until(end);
    return server.watch.facts()->lost;
  };
  listen_until({80, 9100}, 1min);

  SUBCASE("it has listened since the start") {
    CHECK(listen_until({9100}, 80s).empty());
    CHECK(listen_until({9100}, 2min) == std::vector<uint16_t>{80});
    CHECK(listen_until({80, 9100}, 3min).empty());
  }
  SUBCASE("it was open for a while") {
    listen_until({80, 443, 9100}, 3min);
    CHECK(listen_until({80, 9100}, 10min).empty());
  }
  SUBCASE("it was open for long") {
    listen_until({80, 443, 9100}, 10min);
    CHECK(listen_until({80, 9100}, 12min) == std::vector<uint16_t>{443});
  }
  SUBCASE("another port takes over") { CHECK(listen_until({443, 9100}, 10min).empty()); }
}

TEST_CASE("port watch: it reports a port that listened before it was published") {
  WatchedServer server({80}, {80});
  server.listeners.reachable = {3000};
  server.look_until(40s);
  server.watch.expect({{3000}, {80}, MonoTime()}, MonoTime(40s));
  server.look_until(41s);
  CHECK(server.watch.facts()->published_late == std::vector<uint16_t>{3000});
}

}  // namespace panal
