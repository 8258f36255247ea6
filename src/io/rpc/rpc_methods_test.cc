#include "io/rpc/rpc_methods.h"

#include <deque>
#include <map>

#include <doctest/doctest.h>

namespace panal {
namespace {

struct QueueLoop final : Loop {
  std::deque<std::function<void()>> queue;
  std::multimap<MonoTime, std::function<void()>> timers;
  MonoTime time{};
  MonoTime now() const override { return time; }
  WallTime wall_now() const override { return {}; }
  void post(std::function<void()> fn) override { queue.push_back(std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override {
    timers.emplace(when, std::move(fn));
    return 0;
  }
  void cancel(TimerId) override {}
  void offload(std::function<void()>, std::function<void()>, Lane) override {}
  void run() {
    for (; !queue.empty(); queue.pop_front()) queue.front()();
  }
  void advance(Duration d) {
    for (const MonoTime end = time + d; !timers.empty() && timers.begin()->first <= end; run()) {
      time = timers.begin()->first;
      queue.push_back(timers.extract(timers.begin()).mapped());
    }
  }
};

// A call whose peer sends no messages.
struct SilentStream final : RpcStream {
  explicit SilentStream(Loop& event_loop) : loop(event_loop) {}
  Loop& loop;
  bool cancelled = false;
  Event event;
  Task<Result<std::optional<std::string>>> read() override {
    while (!cancelled) (void)co_await event.wait(loop);
    co_return fail(Code::kCancelled, "cancelled");
  }
  Task<Result<>> write(std::string) override { co_return Result<>{}; }
  void finish() override {}
  void cancel() override {
    cancelled = true;
    event.notify(loop);
  }
  void stop_reading() override { cancel(); }
  Task<void> wait_closed() override {
    while (!cancelled) (void)co_await event.wait(loop);
  }
};

// A roster that gives every peer the same role, which a test can change.
struct FixedRoster final : Roster {
  std::string role = "manager";
  std::string role_of(const Peer&, const std::string&) const override { return role; }
};

struct Call {
  Call(QueueLoop& event_loop, RpcMethods& methods, std::string method, std::string role = "manager")
      : stream(event_loop) {
    scope.spawn(run(event_loop, methods, std::move(method), std::move(role)));
  }
  Task<void> run(QueueLoop& event_loop, RpcMethods& methods, std::string method, std::string role) {
    result = co_await methods.run(event_loop, std::move(method), Peer{"node", role, "", ""}, stream);
  }
  SilentStream stream;
  std::optional<Result<>> result;
  Scope scope;
};

}  // namespace

TEST_CASE("stop_serving waits for running handlers, and the method is unknown afterwards") {
  QueueLoop loop;
  RpcMethods methods;
  int running = 0;
  auto handler = [&](Peer, RpcStream& stream) -> Task<Result<>> {
    ++running;
    auto message = co_await stream.read();
    co_await loop.yield();  // The handler still uses its owner.
    --running;
    co_return message ? Result<>{} : std::unexpected(message.error());
  };
  methods.serve_stream("/stream", {"manager"}, handler);
  methods.serve("/other", {"manager"},
                [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string("reply"); });
  Call first(loop, methods, "/stream"), second(loop, methods, "/stream"), other(loop, methods, "/other");
  loop.run();
  CHECK(running == 2);
  bool entry = false;
  int running_at_removal = -1;
  Scope scope;
  auto end = [&]() -> Task<void> {
    co_await methods.stop_serving(loop, "/stream");
    entry = true;
    running_at_removal = running;
  };
  scope.spawn(end());
  CHECK(!entry);
  loop.run();
  CHECK(entry);
  CHECK(running_at_removal == 0);
  CHECK(first.result.has_value());
  CHECK(second.result.has_value());
  CHECK(!other.result.has_value());  // Calls of other methods continue.
  Call late(loop, methods, "/stream");
  REQUIRE(late.result.has_value());
  CHECK(late.result->error().message == "unknown method /stream");
  other.stream.cancel();
  loop.run();
}

TEST_CASE("the roster overrides the role in a certificate after a demotion or removal") {
  QueueLoop loop;
  RpcMethods methods;
  const auto roster = std::make_shared<FixedRoster>();
  methods.set_roster(roster);
  const auto wait = [](Peer, RpcStream& stream) -> Task<Result<>> {
    auto message = co_await stream.read();
    co_return message ? Result<>{} : std::unexpected(message.error());
  };
  methods.serve_stream("/managers", {"manager"}, wait);
  methods.serve_stream("/nodes", {"manager", "worker"}, wait);
  Call manager_call(loop, methods, "/managers"), worker_call(loop, methods, "/nodes");
  loop.run();
  roster->role = "worker";
  methods.recheck_peers();
  loop.run();
  CHECK(manager_call.stream.cancelled);
  CHECK(!worker_call.stream.cancelled);
  Call demoted(loop, methods, "/managers"), allowed(loop, methods, "/nodes");
  loop.advance(5s);
  REQUIRE(demoted.result.has_value());
  CHECK(demoted.result->error().message == "a worker is not allowed to call /managers");
  CHECK(!allowed.result.has_value());
  roster->role = "";
  Call removed(loop, methods, "/nodes");
  loop.advance(5s);
  REQUIRE(removed.result.has_value());
  CHECK(removed.result->error().message == "node node is not part of this swarm");
  worker_call.stream.cancel();
  allowed.stream.cancel();
  loop.run();
}

TEST_CASE("a call from a new node waits until the roster lists the node") {
  QueueLoop loop;
  RpcMethods methods;
  const auto roster = std::make_shared<FixedRoster>();
  roster->role = "";
  methods.set_roster(roster);
  bool reached = false;
  methods.serve_stream("/nodes", {"worker"}, [&](Peer peer, RpcStream&) -> Task<Result<>> {
    reached = peer.role == "worker";
    co_return Result<>{};
  });
  Call early(loop, methods, "/nodes", "worker");
  loop.advance(1s);
  CHECK(!early.result.has_value());
  roster->role = "worker";
  loop.advance(1s);
  CHECK(reached);
}

TEST_CASE("an unauthorized call does not reach the handler") {
  QueueLoop loop;
  RpcMethods methods;
  methods.serve("/open", {""},
                [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string(); });
  methods.serve("/closed", {"manager"},
                [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string(); });
  Call worker(loop, methods, "/closed", "worker"), anonymous(loop, methods, "/closed", ""),
      open(loop, methods, "/open", "");
  REQUIRE(worker.result.has_value());
  CHECK(worker.result->error().message == "a worker is not allowed to call /closed");
  REQUIRE(anonymous.result.has_value());
  CHECK(anonymous.result->error().message == "a node without a certificate is not allowed to call /closed");
  CHECK(!open.result.has_value());
  open.stream.cancel();
  loop.run();
}

}  // namespace panal
