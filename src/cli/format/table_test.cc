#include "cli/format/table.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("table: columns are as wide as their widest cell on the screen") {
  CHECK(format_table({{"A", "B"}, {"\u65e5\u672c", "x"}}) == "A      B\n\u65e5\u672c   x\n");
  CHECK(format_table({{"A", "B"}}, {.gap = 1, .min_width = 4}) == "A   B\n");
}

TEST_CASE("table: the last cell of a row does not widen its column") {
  CHECK(format_table({{"a", "b"}, {"a long line"}}) == "a   b\na long line\n");
}

}  // namespace panal::cli
