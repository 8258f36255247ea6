#include "sys/disk/sqlite_database.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "base/fd.h"
#include "io/loop_test.h"

namespace panal {
namespace {

struct DatabaseFixture {
  std::string dir = std::filesystem::temp_directory_path() / ("panal-rows-" + std::to_string(::getpid()));
  test::ManualLoop loop;  // Its queued work is the disk's.
  std::unique_ptr<Database> db;
  Scope scope;
  int succeeded = 0;
  int failed = 0;
  DatabaseFixture() {
    REQUIRE(make_dirs(dir));
    db = open_database(loop, dir + "/node.db").value();
  }
  ~DatabaseFixture() {
    db.reset();
    (void)remove_tree(dir);
  }
  void create(const std::string& name) {
    REQUIRE(db->put("volume", name, "{}"));
    scope.spawn([](DatabaseFixture& t) -> Task<void> {
      const auto synced = co_await t.db->wait_synced(t.db->begin_sync());
      ++(synced ? t.succeeded : t.failed);
    }(*this));
  }
};

}  // namespace

TEST_CASE("a caller waits until its write is synced, and one sync serves many callers") {
  DatabaseFixture t;
  t.create("a");
  CHECK(t.succeeded == 0);
  t.create("b");
  t.create("c");
  CHECK(t.loop.work.size() == 1);
  t.loop.run_one();  // This sync may have missed the later writes.
  CHECK(t.succeeded == 1);
  CHECK(t.loop.work.size() == 1);
  t.loop.run_one();
  CHECK(t.succeeded == 3);
  CHECK(t.loop.work.empty());
}

TEST_CASE("a failed sync is reported, and the next one writes the rows again") {
  DatabaseFixture t;
  const std::string wal_path = t.dir + "/node.db-wal";
  t.create("a");
  std::filesystem::rename(wal_path, wal_path + ".away");
  t.loop.run_one();
  CHECK(t.succeeded == 0);
  CHECK(t.failed == 1);

  std::filesystem::rename(wal_path + ".away", wal_path);
  t.create("b");
  CHECK(t.succeeded == 1);
  CHECK(std::filesystem::file_size(wal_path) == 0);
  CHECK(t.db->list("volume")->size() == 2);
}

TEST_CASE("no sync runs for volatile writes or for writes that are already synced") {
  DatabaseFixture t;
  t.create("a");
  t.loop.run();
  REQUIRE(t.db->put("container", "passing", "{}", Database::Durability::kVolatile));
  (void)t.db->begin_sync();
  CHECK(t.loop.work.empty());
}

}  // namespace panal
