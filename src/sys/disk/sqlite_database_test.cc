#include "sys/disk/sqlite_database.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"
#include "io/loop_test.h"

namespace panal {
namespace {

struct Trial {
  std::string folder = std::filesystem::temp_directory_path() / ("panal-rows-" + std::to_string(::getpid()));
  test::ManualLoop loop;  // its work is the disk's
  std::unique_ptr<Database> db;
  Scope scope;
  int answered = 0;
  int failed = 0;
  Trial() {
    REQUIRE(make_dirs(folder));
    db = open_database(loop, folder + "/node.db").value();
  }
  ~Trial() {
    db.reset();
    (void)remove_tree(folder);
  }
  void create(const std::string& name) {
    REQUIRE(db->put("volume", name, "{}"));
    scope.spawn([](Trial& t) -> Task<void> {
      const auto synced = co_await t.db->synced(t.db->begin_sync());
      ++(synced ? t.answered : t.failed);
    }(*this));
  }
};

}  // namespace

TEST_CASE("an answer waits until the disk has what it tells of, and one sync serves many") {
  Trial t;
  t.create("a");
  CHECK(t.answered == 0);
  t.create("b");
  t.create("c");
  CHECK(t.loop.work.size() == 1);
  t.loop.run_one();  // may have missed what was written after its begin
  CHECK(t.answered == 1);
  CHECK(t.loop.work.size() == 1);
  t.loop.run_one();
  CHECK(t.answered == 3);
  CHECK(t.loop.work.empty());
}

TEST_CASE("a failed sync is reported, and the next one writes the rows again") {
  Trial t;
  const std::string log = t.folder + "/node.db-wal";
  t.create("a");
  std::filesystem::rename(log, log + ".away");
  t.loop.run_one();
  CHECK(t.answered == 0);
  CHECK(t.failed == 1);

  std::filesystem::rename(log + ".away", log);
  t.create("b");
  CHECK(t.answered == 1);
  CHECK(std::filesystem::file_size(log) == 0);
  CHECK(t.db->all("volume")->size() == 2);
}

TEST_CASE("nobody waits for what is on the disk already, nor for what need not last") {
  Trial t;
  t.create("a");
  t.loop.run();
  REQUIRE(t.db->put("container", "passing", "{}", Database::Lasts::kUntilCrash));
  (void)t.db->begin_sync();
  CHECK(t.loop.work.empty());
}

}  // namespace panal
