#include "sys/rpc/connection_limiter.h"

#include <vector>

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("an address with too many connections loses only its own oldest one") {
  ConnectionLimiter limiter(10, 3);
  std::vector<std::string> evicted;
  const auto add = [&](const std::string& key, const std::string& name) {
    return limiter.add(key, [&evicted, name] { evicted.push_back(name); });
  };
  add("other", "other 1");
  for (int i = 1; i <= 5; ++i) add("silent", "silent " + std::to_string(i));
  CHECK(evicted == std::vector<std::string>{"silent 1", "silent 2"});
  CHECK(limiter.count() == 4);
}

TEST_CASE("at the total limit, the oldest connection is evicted") {
  ConnectionLimiter limiter(3, 2);
  std::vector<std::string> evicted;
  const auto add = [&](const std::string& key) {
    return limiter.add(key, [&evicted, key] { evicted.push_back(key); });
  };
  const auto first = add("a");
  const auto second = add("b");
  add("c");
  limiter.remove(second);
  add("d");
  CHECK(evicted.empty());
  add("e");
  CHECK(evicted == std::vector<std::string>{"a"});
  limiter.remove(first);  // An evicted connection still calls remove().
  CHECK(limiter.count() == 3);
}

}  // namespace panal
