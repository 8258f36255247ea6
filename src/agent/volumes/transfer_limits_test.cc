#include "agent/volumes/transfer_limits.h"

#include <doctest/doctest.h>

#include <deque>

#include "io/loop_test.h"

namespace panal {
namespace {

using Urgency = TransferLimits::Urgency;

// Queues posted work, and records when timers are due without running them.
class QueueLoop final : public test::ImmediateLoop {
 public:
  void post(std::function<void()> fn) override { posted_.push_back(std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override {
    timers.emplace_back(when, std::move(fn));
    return timers.size();
  }
  void run() {
    for (; !posted_.empty(); posted_.pop_front()) posted_.front()();
  }

  std::vector<std::pair<MonoTime, std::function<void()>>> timers;

 private:
  std::deque<std::function<void()>> posted_;
};

struct Transfers {
  Task<void> run(std::string name, TransferLimits::Priority priority, std::shared_ptr<CancelToken> cancel) {
    auto slot = co_await limits.acquire([priority] { return priority; }, cancel, 1h);
    order += slot ? name + " " : "";
    slots[name] = std::move(slot);
  }
  void start(const std::string& name, Urgency urgency, Duration synced_at = {}) {
    scope.spawn(run(name, {urgency, WallTime(synced_at)}, cancel));
    loop.run();
  }
  void finish(const std::string& name) {
    slots.erase(name);
    loop.run();
  }

  QueueLoop loop;
  TransferLimits limits{loop};
  std::shared_ptr<CancelToken> cancel = std::make_shared<CancelToken>();
  std::map<std::string, std::unique_ptr<TransferLimits::Slot>> slots;
  std::string order;
  Scope scope;
};

TEST_CASE("transfer limits: two at a time, moves first, and then the oldest replica") {
  Transfers transfers;
  transfers.start("a", Urgency::kReplication);
  transfers.start("b", Urgency::kReplication);
  transfers.start("verify", Urgency::kVerification);
  transfers.start("recent", Urgency::kReplication, 2s);
  transfers.start("old", Urgency::kReplication, 1s);
  transfers.start("move", Urgency::kMove, 3s);
  transfers.start("final", Urgency::kFinalCopy);
  CHECK(transfers.order == "a b final ");

  for (const char* name : {"final", "a", "b", "move"}) transfers.finish(name);
  transfers.cancel->cancel();
  transfers.loop.run();
  CHECK(transfers.order == "a b final move old recent ");
}

TEST_CASE("transfer limits: all transfers share the rate") {
  Transfers transfers;
  transfers.limits.set_rate(1000);
  transfers.scope.spawn(transfers.limits.throttle(500));
  transfers.scope.spawn(transfers.limits.throttle(2000));
  REQUIRE(transfers.loop.timers.size() == 2);
  CHECK(transfers.loop.timers[1].first == MonoTime(2500ms));
  for (const auto& [when, resume] : transfers.loop.timers) resume();
}

}  // namespace
}  // namespace panal
