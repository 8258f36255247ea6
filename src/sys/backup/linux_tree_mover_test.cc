#include "sys/backup/linux_tree_mover.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>

#include "base/fd.h"

namespace panal {
namespace {

struct MovedTrees {
  MovedTrees() {
    char name[] = "/tmp/panal-mover-XXXXXX";
    root = std::filesystem::canonical(::mkdtemp(name)).string() + "/";
  }
  ~MovedTrees() { (void)remove_tree(root.substr(0, root.size() - 1)); }

  void write(const std::string& path, const std::string& text) const {
    REQUIRE(make_dirs(root + path.substr(0, path.rfind('/'))));
    REQUIRE(write_file(root + path, text));
  }
  std::string read(const std::string& path) const { return read_file(root + path).value_or("missing"); }

  std::string root;
  LinuxTreeMover mover;
};

}  // namespace

TEST_CASE("tree mover: kept paths and the files of restores stay, and a move can be reversed") {
  MovedTrees t;
  for (const char* path : {"a/top", "a/dir/file", "a/dir/media/film", "a/dir/media.before-restore-1/film"})
    t.write(path, "text");
  REQUIRE(make_dirs(t.root + "b"));
  REQUIRE(t.mover.move_entries(t.root + "a", t.root + "b", {"dir/media"}));
  CHECK(list_dir(t.root + "a/dir") == std::vector<std::string>{"media", "media.before-restore-1"});
  CHECK(t.read("b/top") + t.read("b/dir/file") + t.read("a/top") == "texttextmissing");

  REQUIRE(t.mover.move_entries(t.root + "b", t.root + "a", {"dir/media"}));
  CHECK(list_dir(t.root + "b") == std::vector<std::string>());
  CHECK(t.read("a/dir/file") + t.read("a/dir/media/film") == "texttext");
}

TEST_CASE("tree mover: it replaces nothing, and follows no link") {
  MovedTrees t;
  t.write("a/dir/file", "new");
  t.write("b/dir/file", "old");
  CHECK(!t.mover.move_entries(t.root + "a", t.root + "b", {}));
  REQUIRE(make_dirs(t.root + "c"));
  std::filesystem::create_symlink("../b/dir", t.root + "c/dir");
  CHECK(!t.mover.move_entries(t.root + "a", t.root + "c", {"dir/kept"}));
  CHECK(!t.mover.place(t.root + "a/dir/file", t.root + "c/dir/file", t.root + "c/dir/saved", {}));
  CHECK(!t.mover.remove_file(t.root + "c/dir/file"));
  CHECK(t.read("b/dir/file") == "old");

  CHECK(t.mover.place(t.root + "a/dir/file", t.root + "b/dir/file", t.root + "b/dir/saved", {}) ==
        t.root + "b/dir/saved");
  CHECK(t.read("b/dir/file") + t.read("b/dir/saved") == "newold");
}

TEST_CASE("tree mover: a file's logs leave and arrive with it") {
  MovedTrees t;
  for (const char* path : {"a/db", "a/db-journal"}) t.write(path, "new");
  for (const char* path : {"b/db", "b/db-wal"}) t.write(path, "old");
  const std::vector<std::string> logs = {"-wal", "-journal"};
  CHECK(t.mover.place(t.root + "a/db", t.root + "b/db", t.root + "b/saved", logs) == t.root + "b/saved");
  CHECK(list_dir(t.root + "b") == std::vector<std::string>{"db", "db-journal", "saved", "saved-wal"});
  CHECK(t.read("b/db") + t.read("b/db-journal") + t.read("b/saved") + t.read("b/saved-wal") ==
        "newnewoldold");

  t.write("a/db", "new");
  t.write("c/db-wal", "old");
  CHECK(t.mover.place(t.root + "a/db", t.root + "c/db", t.root + "c/saved", logs) == t.root + "c/saved-wal");
  CHECK(list_dir(t.root + "c") == std::vector<std::string>{"db", "saved-wal"});
}

}  // namespace panal
