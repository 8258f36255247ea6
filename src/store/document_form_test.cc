#include "store/document_form.h"

#include <doctest/doctest.h>

#include "model/backup_settings.h"
#include "store/rules.h"
#include "store/user_objects.h"

namespace panal {
namespace {

struct UpgradedSwarm {
  UpgradedSwarm() {
    ClusterSettings settings;
    settings.meta.id = "swarm";
    Command command;
    command.put(Kind::kCluster, settings);
    REQUIRE(apply(command).has_value());
    REQUIRE(set_node("a", NodeRole::kManager, "0.13.0").has_value());
  }

  // The command goes through its encoding, as in the log.
  Result<> apply(const Command& command) {
    TRY(const Command decoded, decode_command(encode(command)));
    return store.apply(store.index + 1, decoded);
  }
  Result<> set_node(const std::string& id, NodeRole role, const std::string& version) {
    Node node;
    node.meta.id = id;
    node.spec.role = role;
    node.description.engine_version = version;
    Command command;
    command.put(Kind::kNode, node);
    return apply(command);
  }
  Command add_user(const std::string& name) const {
    UserDocument users;
    users.users[name].name = name;
    users.ca_key = "key";
    ObjectEdit edit(store.object_table());
    put_users(edit, users);
    return make_object_command(store, edit);
  }
  size_t user_count() {
    REQUIRE(cache.update(store.object_table()).has_value());
    return cache.users().users.size();
  }

  Store store;
  UserCache cache;
};

TEST_CASE_FIXTURE(UpgradedSwarm, "stored objects: documents remain until all managers are upgraded") {
  REQUIRE(set_node("b", NodeRole::kManager, "0.12.0").has_value());
  REQUIRE(set_node("worker", NodeRole::kWorker, "0.11.0").has_value());
  REQUIRE(apply(add_user("ana")).has_value());
  CHECK(store.objects.empty());
  CHECK(store.cluster.documents.at("users") ==
        R"({"Users":{"ana":{"Name":"ana","Role":"read","Stacks":[],"Hosts":[],"Ports":[],"Networks":[],)"
        R"("Images":[],"Binds":[]}},"CAKey":"key"})");
  CHECK(user_count() == 1);
  CHECK(make_conversion_command(store).empty());

  REQUIRE(set_node("b", NodeRole::kManager, "0.13.0").has_value());
  REQUIRE(set_node("joining", NodeRole::kManager, "").has_value());
  CHECK(make_conversion_command(store).empty());
  REQUIRE(set_node("joining", NodeRole::kManager, "0.13.0").has_value());
  const Command late = add_user("ben");
  REQUIRE(apply(make_conversion_command(store)).has_value());
  CHECK(store.cluster.documents.empty());
  CHECK(!apply(late).has_value());
  CHECK(user_count() == 1);
  CHECK(!set_node("worker", NodeRole::kManager, "0.11.0").has_value());

  Store restored;
  REQUIRE(restored.restore(store.snapshot()).has_value());
  CHECK(restored.objects.size() == 2);
}

TEST_CASE_FIXTURE(UpgradedSwarm, "stored objects: the first one loses against an older manager") {
  const Command command = add_user("ana");
  REQUIRE(set_node("b", NodeRole::kManager, "0.12.0").has_value());
  const Result<> applied = apply(command);
  REQUIRE(!applied.has_value());
  CHECK(applied.error().is(kOutOfSequence));
}

TEST_CASE_FIXTURE(UpgradedSwarm, "stored objects: a user's write has no other user, and no settings") {
  const uint64_t version = store.cluster.meta.version;
  REQUIRE(apply(add_user("first")).has_value());
  const Command second = add_user("second"), concurrent = add_user("third");
  CHECK(!encode(second).contains("first"));
  CHECK(encode(second).contains(R"("changes":[])"));
  REQUIRE(apply(second).has_value());
  CHECK(!apply(concurrent).has_value());
  CHECK(user_count() == 2);

  for (const char* name : {"first", "second"}) {
    ObjectEdit edit(store.object_table());
    remove_user_object(edit, name);
    REQUIRE(apply(make_object_command(store, edit)).has_value());
  }
  CHECK(user_count() == 0);
  CHECK(store.objects.empty());
  CHECK(store.cluster.meta.version == version);
}

TEST_CASE_FIXTURE(UpgradedSwarm, "stored objects: a damaged text is replicated byte for byte") {
  const std::string text = "{\"Key\":\"\xff\"}";
  ObjectEdit edit(store.object_table());
  edit.put_object(make_damaged_object(BackupSettings::kObjectId, text));
  REQUIRE(apply(make_object_command(store, edit)).has_value());
  CHECK(store.objects.at(BackupSettings::kObjectId).text == text);
}

TEST_CASE("stored objects: what cannot be read stays so in both forms") {
  const DocumentTexts documents = {
      {"alert-settings", "["}, {"users", R"({"Users": {"ci": {"Role": "owner"}}})"}, {"later", "{}"}};
  ObjectTable objects = documents_to_objects(documents);
  CHECK(objects_to_documents(objects) == documents);
  UserCache cache;
  CHECK(!cache.update(objects).has_value());
  CHECK(cache.users().users.empty());

  BackupSettings settings;
  settings.key = "AAAA";
  StoredObject& object = objects[BackupSettings::kObjectId];
  object = make_stored_object(BackupSettings::kObjectId, encode_json(settings));
  CHECK(read_stored<BackupSettings>(objects).has_value());
  object.text[object.text.find("AAAA")] = 'B';
  CHECK(!read_stored<BackupSettings>(objects).has_value());
  const ObjectTable restored = documents_to_objects(objects_to_documents(objects));
  CHECK(!read_stored<BackupSettings>(restored).has_value());
  CHECK(restored.at(BackupSettings::kObjectId).text == object.text);
}

}  // namespace
}  // namespace panal
