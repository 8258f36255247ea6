#include "sys/loop/async_fd.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a new descriptor does not receive the pending event of one that was just closed") {
  AsioLoop loop;
  auto first = make_pipe().value();
  auto second = make_pipe().value();
  auto idle = make_pipe().value();
  AsyncFd first_reader(loop, std::move(first.first));
  auto second_reader = std::make_unique<AsyncFd>(loop, std::move(second.first));

  std::optional<AsyncFd::Ready> ready;
  const auto replace_second = [&]() -> Task<void> {
    co_await first_reader.readable();
    second_reader.reset();
    AsyncFd idle_reader(loop, std::move(idle.first));
    ready = co_await idle_reader.readable(20ms);
    loop.stop();
  };
  Scope scope;
  scope.spawn(replace_second());
  // One epoll_wait() returns both events, so the second is still queued while the first is handled.
  REQUIRE(write_all(first.second.get(), "x"));
  REQUIRE(write_all(second.second.get(), "x"));
  loop.run();
  CHECK(ready == AsyncFd::Ready::kTimeout);
}

TEST_CASE("a wait for a descriptor ends at a timeout, with data, or when it is closed") {
  AsioLoop loop;
  auto pipe = make_pipe().value();
  AsyncFd reader(loop, std::move(pipe.first));

  std::vector<AsyncFd::Ready> results;
  const auto wait = [&]() -> Task<void> {
    results.push_back(co_await reader.readable(1ms));
    CHECK(write_all(pipe.second.get(), "x"));
    results.push_back(co_await reader.readable(10s));
    char byte = 0;
    CHECK(::read(reader.get(), &byte, 1) == 1);
    loop.post([&reader] { reader.close(); });
    results.push_back(co_await reader.readable(10s));
    loop.stop();
  };
  Scope scope;
  scope.spawn(wait());
  loop.run();
  using enum AsyncFd::Ready;
  CHECK(results == std::vector{kTimeout, kYes, kClosed});
}

}  // namespace panal
