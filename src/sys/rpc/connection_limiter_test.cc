#include "sys/rpc/connection_limiter.h"

#include <vector>

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

TEST_CASE("too many silent connections of one address cost it its own oldest one, and nobody else") {
  Visitors visitors(10, 3);
  std::vector<std::string> gone;
  const auto enter = [&](const std::string& who, const std::string& name) {
    return visitors.enter(who, [&gone, name] { gone.push_back(name); });
  };
  enter("other", "other 1");
  for (int i = 1; i <= 5; ++i) enter("silent", "silent " + std::to_string(i));
  CHECK(gone == std::vector<std::string>{"silent 1", "silent 2"});
  CHECK(visitors.count() == 4);
}

TEST_CASE("where all places are taken the oldest connection makes room") {
  Visitors visitors(3, 2);
  std::vector<std::string> gone;
  const auto enter = [&](const std::string& who) {
    return visitors.enter(who, [&gone, who] { gone.push_back(who); });
  };
  const auto first = enter("a");
  const auto second = enter("b");
  enter("c");
  visitors.leave(second);
  enter("d");
  CHECK(gone.empty());
  enter("e");
  CHECK(gone == std::vector<std::string>{"a"});
  visitors.leave(first);  // it ends by itself, after it was sent away
  CHECK(visitors.count() == 3);
}

}  // namespace panal
