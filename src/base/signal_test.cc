#include "base/signal.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("signal: every subscriber is called, in order, until its subscription ends") {
  Signal<int> signal;
  std::vector<int> calls;
  Subscription first = signal.subscribe([&](int value) { calls.push_back(value); });
  signal.subscribe_permanently([&](int value) { calls.push_back(-value); });

  signal.emit(1);
  first.reset();
  signal.emit(2);
  CHECK(calls == std::vector{1, -1, -2});
}

TEST_CASE("signal: a subscriber can end and add subscriptions during an emission") {
  Signal<> signal;
  std::string calls;
  Subscription first, second, third;
  first = signal.subscribe([&] {
    first.reset();
    second.reset();
    third = signal.subscribe([&] { calls += '3'; });
    calls += '1';
  });
  second = signal.subscribe([&] { calls += '2'; });

  signal.emit();
  CHECK(calls == "1");
  signal.emit();
  CHECK(calls == "13");
}

}  // namespace panal
