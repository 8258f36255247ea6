#include "agent/http_ingress/server_tracker.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

// A proxy with the backend "shop", which has the server `old_task` as of the tables with the index 10.
struct TrackedProxy {
  TrackedProxy() {
    tracker.reset_worker({"shop"});
    follow({{"shop", {old_task}}}, 10);
  }

  // Returns the kinds of the changes.
  std::vector<ServerChange::Kind> follow(const ServersByBackend& desired, uint64_t index) {
    std::vector<ServerChange::Kind> kinds;
    for (const ServerChange& change : tracker.reconcile(desired, now)) {
      tracker.record(change, now);
      kinds.push_back(change.kind);
    }
    tracker.update_drains(desired, index, now);
    return kinds;
  }

  const ProxyServer old_task{"old", {"10.0.1.5", 3000}};
  const ProxyServer new_task{"new", {"10.0.1.6", 3000}};
  const ServersByBackend replaced{{"shop", {new_task}}};
  MonoTime now{1000s};
  ServerTracker tracker;
};

}  // namespace

TEST_CASE("server tracker: a name holds the whole server, and other names are ignored") {
  const ProxyServer server{"k3x9", {"10.0.1.5", 3000}};
  CHECK(parse_server_name(server_name(server)) == std::optional(server));
  const ProxyServer grpc{"k3x9", server.target, RouteProtocol::kH2c};
  CHECK(parse_server_name(server_name(grpc)) == std::optional(grpc));
  for (const char* name : {"", "web", "a_10.0.1_80", "a_10.0.1.5_0", "a_10.0.1.5_65536", "a;b_10.0.1.5_80"})
    CHECK(!parse_server_name(name));
}

TEST_CASE("server tracker: the servers of many removed routes do not delay a route that remains") {
  TrackedProxy proxy;
  ServersByBackend desired = {{"shop", {proxy.old_task}}};
  for (int number = 0; number < 1000; ++number)
    desired["removed" + std::to_string(number)] = {proxy.old_task};
  std::set<std::string> backends;
  for (const auto& [backend, servers] : desired) backends.insert(backend);
  proxy.tracker.reset_worker(backends);
  proxy.follow(desired, 11);

  const std::vector<ServerChange> changes = proxy.tracker.reconcile(proxy.replaced, proxy.now);
  CHECK(changes.size() < 100);
  CHECK(changes.front().backend == "shop");
  size_t count = 0;
  while (const size_t more = proxy.follow(proxy.replaced, 12).size()) {
    count += more;
    CHECK(proxy.tracker.drained_index() == 11);
  }
  CHECK(count == 1003);
}

TEST_CASE("server tracker: tables are acknowledged once their removed servers have drained") {
  using enum ServerChange::Kind;
  TrackedProxy proxy;
  CHECK(proxy.tracker.drained_index() == 10);
  CHECK(proxy.follow(proxy.replaced, 12) == std::vector{kAdd, kEnable, kDisable});
  CHECK(proxy.follow(proxy.replaced, 13).empty());
  CHECK(proxy.tracker.drained_index() == 10);

  SUBCASE("the last request ends") { proxy.tracker.record_busy_servers("shop", {}); }
  SUBCASE("a request outlasts the timeout") { proxy.now += kRequestDrainTimeout; }
  SUBCASE("the task's node is reachable again") {
    CHECK(proxy.follow({{"shop", {proxy.old_task, proxy.new_task}}}, 13) == std::vector{kEnable});
    CHECK(proxy.tracker.drained_index() == 13);
    return;
  }
  proxy.follow(proxy.replaced, 13);
  CHECK(proxy.tracker.drained_index() == 13);
  CHECK(proxy.tracker.servers_in_use(proxy.now) == std::set{proxy.new_task});
}

TEST_CASE("server tracker: an idle server is deleted later, and a busy one is not") {
  TrackedProxy proxy;
  proxy.follow(proxy.replaced, 12);
  proxy.now += 1h;
  CHECK(proxy.follow(proxy.replaced, 12).empty());
  proxy.tracker.record_busy_servers("shop", {});
  CHECK(proxy.follow(proxy.replaced, 12) == std::vector{ServerChange::Kind::kDelete});
}

TEST_CASE("server tracker: an old worker holds its servers until it exits or its connections have expired") {
  TrackedProxy proxy;
  proxy.tracker.retire_worker(8, proxy.now);
  proxy.follow(proxy.replaced, 12);
  proxy.tracker.record_busy_servers("shop", {});
  proxy.now += kOldWorkerDrainTime - 1s;
  proxy.tracker.forget_old_workers_except({8});
  proxy.follow(proxy.replaced, 12);
  CHECK(proxy.tracker.drained_index() == 10);
  CHECK(proxy.tracker.old_worker_time_left(proxy.now) == 1s);

  SUBCASE("it exits") { proxy.tracker.forget_old_workers_except({}); }
  SUBCASE("only a WebSocket is left") { proxy.now += 1s; }
  proxy.follow(proxy.replaced, 12);
  CHECK(proxy.tracker.drained_index() == 12);
  CHECK(proxy.tracker.old_worker_time_left(proxy.now) == 0s);
}

TEST_CASE("server tracker: a renamed route serves until the reload, and a removed one drains before it") {
  TrackedProxy proxy;
  CHECK(proxy.follow({{"renamed", {proxy.old_task}}}, 11).empty());
  CHECK(proxy.follow({}, 12) == std::vector{ServerChange::Kind::kDisable});
}

}  // namespace panal
