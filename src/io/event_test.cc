#include "io/event.h"

#include <doctest/doctest.h>

#include "io/loop_test.h"

namespace panal {
namespace {

struct WaitFixture {
  test::VirtualLoop loop;
  Event event;
  CancelToken cancel;
  Scope scope;
  bool is_ready = false;
  std::optional<bool> result;

  Task<void> record(Task<bool> wait) { result = co_await std::move(wait); }
  void start(Task<bool> wait) { scope.spawn(record(std::move(wait))); }
  void start_waiting() {
    start(event.wait_until(loop, [this] { return is_ready; }, 10s, &cancel));
  }
};

}  // namespace

TEST_CASE_FIXTURE(WaitFixture, "wait: only a notification after which the condition holds ends it") {
  start_waiting();
  event.notify(loop);
  loop.advance(1s);
  CHECK(!result);

  is_ready = true;
  event.notify(loop);
  loop.advance(0s);
  CHECK(result == true);
}

TEST_CASE_FIXTURE(WaitFixture, "wait: notifications do not extend the timeout") {
  start_waiting();
  loop.advance(9s);
  event.notify(loop);
  loop.advance(1s);
  CHECK(result == false);
}

TEST_CASE_FIXTURE(WaitFixture, "wait: a cancellation that also notifies the event ends it once") {
  cancel.on_cancel(this, [this] { event.notify(loop); });
  start_waiting();
  cancel.cancel();
  loop.advance(0s);
  CHECK(result == false);
  loop.advance(20s);
}

TEST_CASE_FIXTURE(WaitFixture, "wait: a cancellation ends a sleep at once, and prevents the next") {
  start(sleep_unless_cancelled(loop, 1s, cancel));
  loop.advance(1s);
  CHECK(result == true);

  start(sleep_unless_cancelled(loop, 1h, cancel));
  cancel.cancel();
  loop.advance(0s);
  CHECK(result == false);

  result.reset();
  start(sleep_unless_cancelled(loop, 1h, cancel));
  CHECK(result == false);
}

TEST_CASE_FIXTURE(WaitFixture, "wait: polling sees a change without a notification, until the timeout") {
  start(poll_until(loop, 1s, [this] { return is_ready; }, 1500ms));
  loop.advance(1500ms);
  CHECK(result == false);

  start(poll_until(loop, 1s, [this] { return is_ready; }));
  is_ready = true;
  loop.advance(1s);
  CHECK(result == true);
}

}  // namespace panal
