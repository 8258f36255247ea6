#include "swarm/allocator/encryption_keys.h"

#include <doctest/doctest.h>

#include "model/swarm_ports.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static void add_encrypted(test::Cluster& c, const std::string& name) {
  ClusterNetwork n;
  n.meta.id = n.network.name = name;
  n.network.driver = "overlay";
  n.data_keys = *first_data_keys(c.store, kDataPort, c.now, c.random);
  Command command;
  command.put(Kind::kNetwork, n, 0);
  c.apply(std::move(command));
}

TEST_CASE("encrypted networks have ports and keys of their own, which change hourly and one at a time") {
  test::Cluster c;
  add_encrypted(c, "a");
  add_encrypted(c, "b");
  const DataKeys before = c.store.network("a")->data_keys;
  CHECK(before.keys.size() == 3);
  CHECK(before.port != c.store.network("b")->data_keys.port);
  CHECK(before.keys != c.store.network("b")->data_keys.keys);
  c.now += 59min;
  CHECK(next_data_keys(c.store, c.now, c.random).empty());
  c.now += 2min;
  c.apply(next_data_keys(c.store, c.now, c.random));
  const DataKeys after = c.store.network("a")->data_keys;
  CHECK(after.number == before.number + 1);
  CHECK(after.port == before.port);
  CHECK(after.keys[0] == before.keys[1]);
  CHECK(after.keys[1] == before.keys[2]);
  CHECK(after.keys[2] != before.keys[0]);
  CHECK(next_data_keys(c.store, c.now, c.random).empty());
}

TEST_CASE("an encrypted network does not take the port of the swarm's other packets") {
  test::Cluster c;
  CHECK(first_data_keys(c.store, kDataPort, c.now, c.random)->port == kFirstEncryptedPort);
  CHECK(first_data_keys(c.store, kFirstEncryptedPort, c.now, c.random)->port == kFirstEncryptedPort + 1);
}

}  // namespace panal
