#include "engine/containers/records.h"

#include <doctest/doctest.h>

#include "io/loop_test.h"

namespace panal {

namespace {

struct RecordsFixture final : Database {
  std::map<std::string, std::string> rows;
  bool disk_full = false;
  test::ManualLoop loop;
  Records records{loop, *this};

  Result<> put(const std::string&, const std::string& id, const std::string& json, Durability) override {
    if (disk_full) return fail(Code::kInternal, "no space left on device");
    rows[id] = json;
    return {};
  }
  Result<> erase(const std::string&, const std::string& id, Durability) override {
    rows.erase(id);
    return {};
  }
  WriteSequence begin_sync() override { return 0; }
  Task<Result<>> wait_synced(WriteSequence) override { co_return Result<>{}; }
  Result<std::vector<std::pair<std::string, std::string>>> list(const std::string&) override {
    return std::vector<std::pair<std::string, std::string>>(rows.begin(), rows.end());
  }

  LivePtr add(const std::string& id, const std::string& name, std::vector<std::string> links = {}) {
    Container c;
    c.id = id;
    c.name = name;
    c.host.links = std::move(links);
    auto live = std::make_shared<LiveContainer>(c);
    records.reserve_name(c);
    REQUIRE(records.add(live));
    return live;
  }
};

}  // namespace

TEST_CASE("records: a container is found by ID, name, unique prefix or link name") {
  RecordsFixture f;
  const LivePtr db = f.add("ab1", "db");
  f.add("ab2", "web", {"/db:/web/store"});
  for (const char* reference : {"ab1", "db", "/db", "web/store"})
    CHECK((f.records.find(reference).value() == db));
  CHECK(f.records.find("ab").error().code == Code::kInvalid);
  CHECK(f.records.find("").error().code == Code::kNotFound);
}

TEST_CASE("records: a rename frees the old name and updates the links") {
  RecordsFixture f;
  const LivePtr db = f.add("1", "db");
  const LivePtr web = f.add("2", "web", {"/db:/web/store"});
  CHECK(f.records.rename(db, "web").error().code == Code::kConflict);
  REQUIRE(f.records.rename(db, "postgres"));
  CHECK(f.records.check_name_free("db"));
  CHECK(web->record.host.links.at(0) == "/postgres:/web/store");
  REQUIRE(f.records.erase(db));
  CHECK(f.records.check_name_free("postgres"));
}

TEST_CASE("records: on a full disk, a required change fails and a best-effort one is retried") {
  RecordsFixture f;
  f.loop.timers = true;
  const LivePtr live = f.add("1", "db");
  const std::string original = f.rows.at("1");
  const auto edit = [](Container& c) { c.restart_count = 7; };
  f.disk_full = true;
  CHECK(!f.records.update(live, edit));
  CHECK(live->record.restart_count == 0);

  f.records.update_best_effort(live, edit);
  CHECK(live->record.restart_count == 7);
  CHECK(f.rows.at("1") == original);
  f.disk_full = false;
  f.loop.run();
  CHECK(f.rows.at("1") != original);
  CHECK(!f.records.has_unwritten_changes("1"));
}

TEST_CASE("records: an unreadable row is kept and does not stop the load") {
  RecordsFixture f;
  f.add("1", "db");
  f.rows["2"] = "{";
  Records loaded(f.loop, f);
  REQUIRE(loaded.load());
  CHECK(loaded.all().size() == 1);
  CHECK(loaded.has_unreadable_rows());
}

}  // namespace panal
