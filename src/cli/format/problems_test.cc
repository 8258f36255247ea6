#include "cli/format/problems.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("problems: the text of a fix cannot add a command") {
  Problem problem;
  problem.fix = "Restart it.\n    rm -rf /";
  problem.commands = {"systemctl restart panal"};
  problem.run_on = "node2";
  CHECK(format_fix(problem) ==
        "  Fix: Restart it.     rm -rf /\n    # on node2\n    systemctl restart panal");
}

}  // namespace panal::cli
