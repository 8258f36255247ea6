#include "migration/tree_copy.h"

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <thread>

#include "unit/volume_trees.h"

namespace panal::migration {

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
  CHECK(list_dir_or_empty(outside).empty());
  CHECK(list_dir_or_empty(scratch.path() + "/target/entry") == std::vector<std::string>{"inner"});
}

TEST_CASE("tree copy: equal inode numbers on two file systems are different files") {
  const test::ScratchDirectory scratch;
  const std::string source = scratch.make("source"), target = scratch.path() + "/target";
  // The mounts end with the thread.
  std::thread([&] {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
      MESSAGE("skipped, because mounts need root");
      return;
    }
    for (const std::string name : {"a", "b"}) {
      const std::string disk = scratch.make("source/" + name);
      CHECK(::mount("tmpfs", disk.c_str(), "tmpfs", 0, nullptr) == 0);
      CHECK(write_file(disk + "/file", name));
      CHECK(::link((disk + "/file").c_str(), (disk + "/link").c_str()) == 0);
    }
    CHECK(TreeCopy(source, target, TreeCopy::Kind::kVolume).run());
    CHECK(read_file(target + "/a/link").value_or("") == "a");
    CHECK(read_file(target + "/b/link").value_or("") == "b");
  }).join();
}

}  // namespace panal::migration
