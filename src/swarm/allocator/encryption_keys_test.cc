#include "swarm/allocator/encryption_keys.h"

#include <doctest/doctest.h>

#include "model/swarm_ports.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static void add_encrypted_network(test::Cluster& c, const std::string& name) {
  ClusterNetwork network;
  network.meta.id = network.network.name = name;
  network.network.driver = "overlay";
  network.encryption = *create_encryption_keys(c.store, kDataPort, c.now, c.random);
  Command command;
  command.put(Kind::kNetwork, network, 0);
  c.apply(std::move(command));
}

TEST_CASE("each encrypted network has its own port and keys, and rotates one key per hour") {
  test::Cluster c;
  add_encrypted_network(c, "a");
  add_encrypted_network(c, "b");
  const EncryptionKeys before = c.store.network("a")->encryption;
  CHECK(before.keys.size() == 3);
  CHECK(before.port != c.store.network("b")->encryption.port);
  CHECK(before.keys != c.store.network("b")->encryption.keys);
  c.now += 59min;
  CHECK(rotate_encryption_keys(c.store, c.now, c.random).empty());
  c.now += 2min;
  c.apply(rotate_encryption_keys(c.store, c.now, c.random));
  const EncryptionKeys after = c.store.network("a")->encryption;
  CHECK(after.key_number == before.key_number + 1);
  CHECK(after.port == before.port);
  CHECK(after.keys[0] == before.keys[1]);
  CHECK(after.keys[1] == before.keys[2]);
  CHECK(after.keys[2] != before.keys[0]);
  CHECK(rotate_encryption_keys(c.store, c.now, c.random).empty());
}

TEST_CASE("an encrypted network does not use the swarm's data path port") {
  test::Cluster c;
  CHECK(create_encryption_keys(c.store, kDataPort, c.now, c.random)->port == kFirstEncryptedPort);
  CHECK(create_encryption_keys(c.store, kFirstEncryptedPort, c.now, c.random)->port ==
        kFirstEncryptedPort + 1);
}

}  // namespace panal
