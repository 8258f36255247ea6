#include "cli/migrate/node/tree_copy.h"

#include <unistd.h>

#include "unit/volume_trees.h"

namespace panal::cli::migrate {

TEST_CASE("tree copy: each pass makes an exact copy of a changing tree") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    const test::ScratchDirectory scratch;
    const std::string source = scratch.make("source"), target = scratch.path() + "/target";
    test::TreeMutator mutator(source, seed);
    TreeCopy copy(source, target, TreeCopy::Kind::kVolume);
    for (int pass = 0; pass < 4; ++pass) {
      mutator.mutate(30);
      REQUIRE(copy.run());
      REQUIRE(test::first_difference(test::describe_tree(source), test::describe_tree(target)) == "");
    }
  }
}

TEST_CASE("tree copy: a symlink that becomes a directory leads no write outside the target") {
  const test::ScratchDirectory scratch;
  const std::string source = scratch.make("source"), outside = scratch.make("outside");
  TreeCopy copy(source, scratch.path() + "/target", TreeCopy::Kind::kVolume);
  REQUIRE(::symlink(outside.c_str(), (source + "/entry").c_str()) == 0);
  REQUIRE(copy.run());
  REQUIRE(remove_tree(source + "/entry"));
  REQUIRE(make_dirs(source + "/entry/inner"));
  REQUIRE(copy.run());
  CHECK(list_dir(outside).empty());
  CHECK(list_dir(scratch.path() + "/target/entry") == std::vector<std::string>{"inner"});
}

}  // namespace panal::cli::migrate
