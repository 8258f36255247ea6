#include "store/snapshot.h"

#include <random>

#include <doctest/doctest.h>

namespace panal {
namespace {

// Writes and removes random objects. It uses few IDs, so that it hits both copied and uncopied objects.
class RandomWriter {
 public:
  explicit RandomWriter(uint64_t seed) : rng_(seed) {}
  void write(Store& store, int count) {
    for (; count > 0; --count) {
      const Kind kind = static_cast<Kind>(rng_() % (static_cast<size_t>(Kind::kCluster) + 1));
      const std::string id = std::to_string(rng_() % 40);
      Command c;
      if (kind != Kind::kCluster && rng_() % 3 == 0)
        c.remove(kind, id);
      else
        c.put(kind, object(kind, id));
      REQUIRE(store.apply(store.index + 1, c).has_value());
    }
  }

 private:
  Object object(Kind kind, const std::string& id) {
    const auto with_id = [&](auto o) -> Object {
      o.meta.id = id;
      return o;
    };
    switch (kind) {
      case Kind::kNode:
        return with_id(Node());
      case Kind::kService:
        return with_id(Service());
      case Kind::kTask:
        return with_id(ClusterTask());
      case Kind::kNetwork:
        return with_id(ClusterNetwork());
      case Kind::kCertificate:
        return with_id(HostCertificate());
      case Kind::kIssuer:
        return with_id(CertificateIssuer());
      case Kind::kVolume:
        return with_id(ClusterVolume());
      case Kind::kStack: {
        StackHistory history;
        history.revisions.push_back({.number = 1});
        history.specs.push_back({ServiceSpec(), "", /*first_revision=*/1});
        return with_id(history);
      }
      case Kind::kObject:
        return with_id(StoredObject());
      case Kind::kCluster: {
        ClusterSettings settings;
        settings.name = id;
        return with_id(settings);
      }
      default: {
        SecretObject secret;
        secret.data = std::string(rng_() % 200'000, 'x');
        return with_id(secret);
      }
    }
  }
  std::mt19937_64 rng_;
};

std::vector<std::map<std::string, Index::Ids>> index_contents(const Indexes& indexes) {
  return {
      indexes.tasks_by_service.all(),   indexes.tasks_by_node.all(),      indexes.draining_tasks.all(),
      indexes.services_by_name.all(),   indexes.networks_by_name.all(),   indexes.secrets_by_name.all(),
      indexes.configs_by_name.all(),    indexes.services_by_port.all(),   indexes.services_by_network.all(),
      indexes.services_by_secret.all(), indexes.services_by_config.all(), indexes.nodes_by_raft_id.all(),
      indexes.ingress_networks.all()};
}

}  // namespace

TEST_CASE("indexes are equal after writes, after a restore and after reassembly from chunks") {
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
  CHECK(store.indexes.tasks_by_service("service5").size() == 2);
  Store restored;
  REQUIRE(restored.restore(store.snapshot()).has_value());
  CHECK((index_contents(restored.indexes) == index_contents(store.indexes)));
  StoreSnapshotBuilder builder;
  StoreSnapshotSource source(store);
  while (const auto make_chunk = source.next_chunk()) REQUIRE(builder.add_chunk(make_chunk()).has_value());
  Store other;
  builder.swap_into(other);
  CHECK((index_contents(other.indexes) == index_contents(store.indexes)));
}

TEST_CASE("chunks hold the state at the start of the snapshot despite concurrent writes") {
  size_t max_chunks = 0;
  for (const uint64_t seed : {1, 14, 39}) {
    CAPTURE(seed);
    Store store;
    RandomWriter writer(seed);
    writer.write(store, 450);
    const std::string original = store.snapshot();
    std::vector<std::string> chunks;
    {
      StoreSnapshotSource source(store);
      while (const auto make_chunk = source.next_chunk()) {
        writer.write(store, static_cast<int>(seed % 40));
        chunks.push_back(make_chunk());
      }
    }
    max_chunks = std::max(max_chunks, chunks.size());
    StoreSnapshotBuilder builder;
    for (const auto& chunk : chunks) REQUIRE(builder.add_chunk(chunk).has_value());
    const std::string current = store.snapshot();
    Store other;
    builder.swap_into(other);
    CHECK((other.snapshot() == original));
    CHECK((store.snapshot() == current));
    CHECK(other.touched.size() == static_cast<size_t>(Kind::kCluster) + 1);
  }
  CHECK(max_chunks > 3);
}

TEST_CASE("a single-chunk snapshot of an earlier release is accepted") {
  Store store;
  RandomWriter(1).write(store, 100);
  StoreSnapshotBuilder builder;
  REQUIRE(builder.add_chunk(store.snapshot()).has_value());
  Store restored;
  builder.swap_into(restored);
  CHECK((restored.snapshot() == store.snapshot()));
  CHECK(!builder.add_chunk("{").has_value());
}

}  // namespace panal
