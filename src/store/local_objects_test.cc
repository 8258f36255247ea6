#include "store/local_objects.h"

#include <doctest/doctest.h>

#include "store/user_objects.h"

namespace panal {
namespace {

// It fails all writes after `writes_left`, like a full disk or a crash.
class FailingObjectRows final : public Database {
 public:
  Result<> put(const std::string& kind, const std::string& id, const std::string& json, Durability) override {
    if (writes_left-- <= 0) return fail(Code::kInternal, "no space left on device");
    rows[kind][id] = json;
    return {};
  }
  Result<> erase(const std::string& kind, const std::string& id, Durability) override {
    if (writes_left-- <= 0) return fail(Code::kInternal, "no space left on device");
    rows[kind].erase(id);
    return {};
  }
  WriteSequence begin_sync() override { return 0; }
  Task<Result<>> wait_synced(WriteSequence) override { co_return Result<>{}; }
  Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) override {
    return std::vector<std::pair<std::string, std::string>>(rows[kind].begin(), rows[kind].end());
  }

  // Returns the objects after a restart with a working disk.
  ObjectTable restart() {
    writes_left = 1000;
    LocalObjects objects(*this);
    REQUIRE(objects.load().has_value());
    return objects.table();
  }

  int writes_left = 1000;
  std::map<std::string, std::map<std::string, std::string>> rows;
};

Task<void> write_two_objects(LocalObjects& objects, bool& is_written) {
  ObjectChanges changes;
  for (const char* id : {"a", "b"}) changes[id] = make_stored_object(id, "{}");
  is_written = (co_await objects.write(std::move(changes))).has_value();
}

TEST_CASE("local objects: the conversion of the documents survives a failure at any write") {
  for (int writes = 0; writes < 7; ++writes) {
    FailingObjectRows db;
    db.rows["documents"]["all"] =
        encode_json(std::map<std::string, std::string>{{"users", R"({"Users":{"ana":{},"ben":{}}})"}});
    db.writes_left = writes;
    LocalObjects objects(db);
    REQUIRE(objects.load().has_value());
    CHECK(objects.table().size() == 3);

    UserCache cache;
    REQUIRE(cache.update(db.restart()).has_value());
    CHECK(cache.users().users.size() == 2);
    CHECK(db.rows["documents"].empty());
  }
}

TEST_CASE("local objects: a write of several objects is atomic") {
  for (int writes = 0; writes < 7; ++writes) {
    FailingObjectRows db;
    db.writes_left = writes;
    LocalObjects objects(db);
    bool is_written = false;
    Scope scope;
    scope.spawn(write_two_objects(objects, is_written));
    CHECK(is_written == (writes > 0));
    CHECK(db.restart().size() == (is_written ? size_t{2} : size_t{0}));
    CHECK(db.rows["object-journal"].empty());
  }
}

TEST_CASE("local objects: a damaged byte never changes a value or hides an object") {
  const std::string text = R"({"Key":"secret"})";
  FailingObjectRows intact;
  intact.rows["documents"]["all"] = encode_json(std::map<std::string, std::string>{{"name", text}});
  intact.restart();
  const std::string row = intact.rows["object"].at("name");
  for (size_t i = 0; i < row.size(); ++i) {
    FailingObjectRows db;
    std::string& damaged = db.rows["object"]["name"] = row;
    ++damaged[i];
    const StoredObject object = db.restart().at("name");
    CHECK((object.text == text || !has_valid_checksum(object)));
  }

  FailingObjectRows renamed;
  renamed.rows["object"]["namf"] = row;
  CHECK(has_valid_checksum(renamed.restart().at("name")));
  CHECK(!renamed.rows["object"].contains("namf"));
}

}  // namespace
}  // namespace panal
