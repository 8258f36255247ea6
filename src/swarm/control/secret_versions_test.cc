#include "swarm/control/secret_versions.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

namespace {

struct VersionedSecretCluster : Cluster {
  std::string web;
  VersionedSecretCluster() {
    add_node("a");
    SecretObject key;
    key.meta.id = "first";
    key.name = "key";
    key.data = "1";
    key.labels[kVersionsLabel] = "2";
    put(Kind::kSecret, key);
    ServiceSpec s = make_spec("web", 2);
    s.task.container.secrets = {{.file_name = "key.txt", .id = "first", .name = "key"}};
    web = add_service(s);
    settle();
  }
  const SecretObject& named(const std::string& name) const {
    return store.secrets.at(*store.indexes.secrets_by_name(name).begin());
  }
  void write(const std::string& data) {
    SecretObject next = named("key");
    next.data = data;
    auto command = change_content(store, Kind::kSecret, named("key"), next, random, now);
    REQUIRE(command.has_value());
    apply(std::move(*command));
    settle();
  }
  std::string in_use() const {
    const auto& reference = store.services.at(web).spec.task.container.secrets.at(0);
    CHECK((reference.file_name == "key.txt" && reference.name == "key"));
    return store.secrets.at(reference.id).data;
  }
};

}  // namespace

TEST_CASE("versions: new content is rolled out, and the latest versions are kept") {
  VersionedSecretCluster c;
  c.write("2");
  CHECK(c.in_use() == "2");
  CHECK(c.update_state(c.web) == "completed");
  CHECK((c.named("key").data == "2" && c.named("key.v1").data == "1"));
  c.write("3");
  c.write("4");
  c.write("5");
  CHECK(c.in_use() == "5");
  CHECK((c.named("key.v4").data == "4" && c.named("key.v3").data == "3"));
  CHECK(c.store.secrets.size() == 3);
  CHECK(previous_version(c.store, Kind::kSecret, c.named("key"))->data == "4");
}

TEST_CASE("versions: a rolled-back service uses the old content until the next change") {
  VersionedSecretCluster c;
  c.write("2");
  Service s = c.store.services.at(c.web);
  change_spec(s, *s.previous, SpecChange::kRollback, c.now);
  c.put(Kind::kService, s);
  c.settle();
  CHECK(c.in_use() == "1");
  c.write("3");
  CHECK(c.in_use() == "3");
}

TEST_CASE("versions: the content cannot change without the label") {
  VersionedSecretCluster c;
  SecretObject next = c.named("key");
  next.labels.clear();
  const auto result = change_content(c.store, Kind::kSecret, c.named("key"), next, c.random, c.now);
  REQUIRE(!result);
  CHECK(result.error().message.contains("only updates to Labels are allowed"));
  CHECK(!parse_version_limit({{kVersionsLabel, "many"}}));
}

TEST_CASE("versions: a removal includes the earlier versions, except those in use") {
  VersionedSecretCluster c;
  c.write("2");
  c.write("3");
  Service rolled_back = c.store.services.at(c.web);
  change_spec(rolled_back, *rolled_back.previous, SpecChange::kRollback, c.now);
  c.put(Kind::kService, rolled_back);
  c.settle();

  Command removal;
  removal.remove(Kind::kSecret, c.named("key").meta.id);
  const auto removed = remove_versions(c.store, Kind::kSecret, "key", removal);
  c.apply(std::move(removal));
  REQUIRE(removed.size() == 1);
  CHECK(removed[0].name == "key.v1");
  CHECK(c.store.secrets.size() == 1);
  CHECK(c.in_use() == "2");
  CHECK(!c.named("key.v2").labels.contains(kVersionOfLabel));
}

TEST_CASE("versions: a new object does not inherit what an earlier release left under its name") {
  VersionedSecretCluster c;
  c.write("2");
  c.remove(Kind::kService, c.web);
  SecretObject recreated = c.named("key");
  c.remove(Kind::kSecret, recreated.meta.id);
  recreated.meta = Meta{.id = "again"};
  Command creation;
  creation.put(Kind::kSecret, recreated, 0);
  detach_versions(c.store, Kind::kSecret, "key", creation);
  c.apply(std::move(creation));
  CHECK(previous_version(c.store, Kind::kSecret, c.named("key")) == nullptr);

  c.write("3");
  CHECK(c.named("key.v1").data == "1");
  CHECK(previous_version(c.store, Kind::kSecret, c.named("key"))->name == "key.v2");
}

TEST_CASE("versions: each removed version can be removed once more, for a limited time") {
  SecretObject version;
  version.meta.id = "abcdef";
  version.name = "key.v1";
  RemovedVersions removed;
  for (const char* name : {"key.v1", "abcdef", "abc"}) {
    removed.add({version}, MonoTime(1h));
    CHECK(!removed.take("key", MonoTime(1h)));
    CHECK(removed.take(name, MonoTime(1h)));
    CHECK(!removed.take(name, MonoTime(1h)));
  }
  removed.add({version}, MonoTime(1h));
  CHECK(!removed.take("key.v1", MonoTime(2h)));
}

TEST_CASE("versions: a change during a rollout keeps the spec that ran before as the previous one") {
  VersionedSecretCluster c;
  for (const char* data : {"2", "3"}) {
    SecretObject next = c.named("key");
    next.data = data;
    c.apply(change_content(c.store, Kind::kSecret, c.named("key"), next, c.random, c.now).value());
  }
  CHECK(c.in_use() == "3");
  CHECK(c.store.services.at(c.web).previous->task.container.secrets.at(0).id == "first");
}

}  // namespace panal
