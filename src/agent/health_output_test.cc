#include "agent/health_output.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("health output: a task's error quotes the last line, in whole words") {
  const auto quote = [](std::string output) {
    ContainerState state;
    state.health_log.emplace_back().output = std::move(output);
    return quote_last_health_check(state);
  };
  CHECK(quote_last_health_check({}).empty());
  CHECK(quote(" \n").empty());
  CHECK(quote("  0  0 --:--\rcurl: (7) refused\n") == "the health check printed: curl: (7) refused; ");
  CHECK(quote("token " + std::string(300, 'x')) == "the health check printed: token ...; ");
  CHECK_FALSE(quote("\x1b[2J").contains('\x1b'));
}

}  // namespace panal
