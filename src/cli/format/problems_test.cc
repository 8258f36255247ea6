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

TEST_CASE("problems: the commands for a lost node state their condition") {
  const Problem problem{
      .fix = "Start it.", .commands = {"panal node rm b"}, .node = "b", .remedy = Remedy::kStartNode};
  CHECK(format_fix(problem) ==
        "  Fix: Start it.\n    # only if b will not return\n    # on a manager\n    panal node rm b");
}

}  // namespace panal::cli
