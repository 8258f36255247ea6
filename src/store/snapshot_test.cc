#include "store/snapshot.h"

#include <random>

#undef CHECK
#include <doctest/doctest.h>

namespace panal {
namespace {

// Writes and removals of anything, among few ids, so that they hit what was read and what was not.
class Writer {
 public:
  explicit Writer(uint64_t seed) : dice_(seed) {}
  void write(Store& store, int count) {
    for (; count > 0; --count) {
      const Kind kind = static_cast<Kind>(dice_() % 7);
      const std::string id = std::to_string(dice_() % 40);
      Command c;
      if (kind != Kind::kCluster && dice_() % 3 == 0)
        c.remove(kind, id);
      else
        c.put(kind, object(kind, id));
      REQUIRE(store.apply(store.index + 1, c).has_value());
    }
  }

 private:
  Object object(Kind kind, const std::string& id) {
    const auto make = [&](auto o) -> Object {
      o.meta.id = id;
      return o;
    };
    switch (kind) {
      case Kind::kNode:
        return make(Node());
      case Kind::kService:
        return make(Service());
      case Kind::kTask:
        return make(ClusterTask());
      case Kind::kNetwork:
        return make(ClusterNetwork());
      case Kind::kCluster: {
        ClusterSettings settings;
        settings.name = id;
        return make(settings);
      }
      default: {
        SecretObject secret;
        secret.data = std::string(dice_() % 200'000, 'x');
        return make(secret);
      }
    }
  }
  std::mt19937_64 dice_;
};

std::vector<std::map<std::string, Index::Ids>> lists(const Indexes& by) {
  return {by.tasks_of.all(),       by.tasks_on.all(),      by.draining.all(),      by.named_services.all(),
          by.named_networks.all(), by.named_secrets.all(), by.named_configs.all(), by.publishing.all(),
          by.attached.all(),       by.using_secret.all(),  by.using_config.all(),  by.raft_nodes.all(),
          by.ingress.all()};
}

}  // namespace

TEST_CASE("what names what is the same after writes, from a snapshot and from pieces") {
  Store store;
  for (int i = 0; i < 300; ++i) {
    Command c;
    Node node;
    node.meta.id = "node" + std::to_string(i % 5);
    node.raft_id = static_cast<uint64_t>(i) % 3;
    c.put(Kind::kNode, node);
    Service s;
    s.meta.id = "service" + std::to_string(i % 7);
    s.spec.name = "web" + std::to_string(i % 4);
    s.spec.ports = {{.target = 80, .published = static_cast<uint32_t>(i % 3)}};
    s.spec.task.networks = {{"net" + std::to_string(i % 2), {}}};
    s.spec.task.container.secrets = {{.id = "secret" + std::to_string(i % 6)}};
    c.put(Kind::kService, s);
    ClusterTask t;
    t.meta.id = "task" + std::to_string(i % 11);
    t.service_id = s.meta.id;
    t.node_id = i % 3 == 0 ? "" : node.meta.id;
    t.serving = i % 4 != 0;
    c.put(Kind::kTask, t);
    if (i % 6 == 0) c.remove(Kind::kTask, "task" + std::to_string(i % 10));
    if (i % 13 == 0) c.remove(Kind::kService, "service" + std::to_string(i % 6));
    REQUIRE(store.apply(store.index + 1, c).has_value());
  }
  CHECK(store.by.tasks_of("service5").size() == 2);
  Store restored;
  REQUIRE(restored.restore(store.snapshot()).has_value());
  CHECK((lists(restored.by) == lists(store.by)));
  BuiltTables built;
  FrozenTables frozen(store);
  while (const auto make = frozen.next()) REQUIRE(built.add(make()).has_value());
  Store other;
  built.exchange(other);
  CHECK((lists(other.by) == lists(store.by)));
}

TEST_CASE("pieces hold the tables as they were when the first was asked for, whatever is written meanwhile") {
  size_t most = 0;
  for (const uint64_t seed : {1, 14, 39}) {
    CAPTURE(seed);
    Store store;
    Writer writer(seed);
    writer.write(store, 300);
    const std::string then = store.snapshot();
    std::vector<std::string> pieces;
    {
      FrozenTables frozen(store);
      while (const auto make = frozen.next()) {
        writer.write(store, static_cast<int>(seed % 40));
        pieces.push_back(make());
      }
    }
    most = std::max(most, pieces.size());
    BuiltTables built;
    for (const auto& piece : pieces) REQUIRE(built.add(piece).has_value());
    CHECK((built.whole() == then));
    const std::string now = store.snapshot();
    Store other;
    built.exchange(other);
    CHECK((other.snapshot() == then));
    CHECK((store.snapshot() == now));
    CHECK(other.touched.size() == 7);
  }
  CHECK(most > 3);
}

TEST_CASE("a snapshot of earlier releases, in one text, is a piece") {
  Store store;
  Writer(1).write(store, 100);
  BuiltTables built;
  REQUIRE(built.add(store.snapshot()).has_value());
  CHECK((built.whole() == store.snapshot()));
  CHECK(!built.add("{").has_value());
}

}  // namespace panal
