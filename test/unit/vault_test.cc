// Tests the vault, which holds the keys that encrypt a node's files.
#include "sys/disk/file_vault.h"

#include <doctest/doctest.h>

#include "sim/disk.h"
#include "sys/disk/aes_seal.h"

namespace panal {
namespace {

struct VaultFixture {
  std::shared_ptr<sim::SimFiles> files = std::make_shared<sim::SimFiles>(sim::Random(1));
  std::unique_ptr<Vault> vault;
  VaultFixture() { start(); }
  void start() {
    vault = open_vault(files, "/swarm");
    REQUIRE(vault->open());
  }
  std::string keys() const { return files->read("/swarm/keys.json", 1 << 20).value(); }
  // Writes a file that is sealed with the newest key, and returns the name of its seal.
  std::string write_sealed_file(const std::string& name) {
    const std::string head = vault->create_seal().value()->name();
    REQUIRE((*files->create("/swarm/" + name))->write(head).value() == head.size());
    return head;
  }
};

}  // namespace

TEST_CASE("sealed data opens only at its own position and only if it is unmodified") {
  VaultFixture node;
  const SealPtr seal = node.vault->create_seal().value();
  const std::string sealed = seal->encrypt(7, "secret");
  CHECK(sealed.find("secret") == std::string::npos);
  CHECK(sealed.size() == 6 + kSealOverheadBytes);
  CHECK(seal->decrypt(7, sealed).value_or("") == "secret");
  CHECK(!seal->decrypt(8, sealed));
  CHECK(!node.vault->create_seal().value()->decrypt(7, sealed));
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    CHECK(!seal->decrypt(7, changed));
    CHECK(!seal->decrypt(7, std::string_view(sealed).substr(0, i)));
  }
  CHECK(seal->decrypt(0, seal->encrypt(0, "")).value_or("x").empty());
}

TEST_CASE("a seal is found by its name after a restart") {
  VaultFixture node;
  const SealPtr seal = node.vault->create_seal().value();
  const std::string sealed = seal->encrypt(0, "text");
  node.start();
  CHECK(node.vault->find_seal(seal->name()).value()->decrypt(0, sealed).value_or("") == "text");
  CHECK(!node.vault->find_seal("another text"));
  CHECK(!node.vault->find_seal(""));
}

TEST_CASE("a locked vault opens with the last unlock key only") {
  VaultFixture node;
  const SealPtr seal = node.vault->create_seal().value();
  const std::string plain = node.keys();
  REQUIRE(node.vault->set_unlock_key("first", 5));
  CHECK(node.keys() != plain);
  CHECK(node.vault->create_seal());  // The vault stays usable.
  node.start();
  CHECK(node.vault->locked());
  CHECK(!node.vault->create_seal());
  CHECK(!node.vault->set_unlock_key("mine", 6));
  CHECK(node.vault->unlock("second").error().code == Code::kForbidden);
  REQUIRE(node.vault->unlock("first"));
  CHECK(node.vault->find_seal(seal->name()));
  REQUIRE(node.vault->set_unlock_key("second", 9));
  node.start();
  CHECK(!node.vault->unlock("first"));
  REQUIRE(node.vault->unlock("second"));
  REQUIRE(node.vault->set_unlock_key("", 12));
  node.start();
  CHECK(!node.vault->locked());
  CHECK(node.vault->find_seal(seal->name()));
}

TEST_CASE("older unlock keys from a replayed log are ignored") {
  VaultFixture node;
  REQUIRE(node.vault->set_unlock_key("new", 9));
  node.start();
  REQUIRE(node.vault->unlock("new"));
  CHECK(!node.vault->is_newer_unlock_key("old", 4));
  CHECK(!node.vault->is_newer_unlock_key("", 8));
  CHECK(!node.vault->is_newer_unlock_key("new", 10));
  CHECK(node.vault->is_newer_unlock_key("newer", 10));
  CHECK(node.vault->is_newer_unlock_key("", 10));
}

TEST_CASE("a key is kept while the Raft directory cannot be listed") {
  VaultFixture node;
  const std::string log = node.write_sealed_file("raft/log-1");
  REQUIRE(node.vault->set_unlock_key("key", 1));
  node.files->unlistable_directory = "/swarm/raft";
  node.vault->remove_unused_keys();
  CHECK(node.vault->find_seal(log));
}

TEST_CASE("a key is retired when no file uses it") {
  VaultFixture node;
  const std::string first = node.write_sealed_file("certificate.pem"),
                    log = node.write_sealed_file("raft/log-1");
  REQUIRE(node.vault->set_unlock_key("key", 1));
  node.vault->remove_unused_keys();
  CHECK(node.vault->find_seal(first));
  (void)node.write_sealed_file("certificate.pem");
  node.vault->remove_unused_keys();
  CHECK(node.vault->find_seal(log));
  (void)node.write_sealed_file("raft/log-1");
  node.vault->remove_unused_keys();
  CHECK(!node.vault->find_seal(first));
  node.start();
  REQUIRE(node.vault->unlock("key"));
  CHECK(!node.vault->find_seal(first));
  CHECK(node.vault->create_seal());
}

TEST_CASE("a key change that cannot be written has no effect") {
  VaultFixture node;
  REQUIRE(node.vault->set_unlock_key("first", 1));
  node.files->free_bytes = 10;
  CHECK(!node.vault->set_unlock_key("second", 2));
  CHECK(node.vault->is_newer_unlock_key("second", 2));
  node.files->heal();
  node.start();
  CHECK(node.vault->unlock("first"));
}

TEST_CASE("a corrupt key file is an error and is never replaced with a new key") {
  for (const char* text : {"", "{", "{}", R"({"Keys":[{"ID":"1","Key":"AA=="}]})", R"({"Keys":7})"}) {
    VaultFixture node;
    REQUIRE((*node.files->create("/swarm/keys.json"))->write(text));
    const auto vault = open_vault(node.files, "/swarm");
    CHECK(!vault->open());
    CHECK(!vault->create_seal());
  }
  VaultFixture node;
  REQUIRE((*node.files->create("/swarm/keys.json"))->write(R"({"Sealed":"AAAA","Seal":"AAAA"})"));
  node.start();
  CHECK(!node.vault->unlock("key"));
}

}  // namespace panal
