// Tests the encryption of the Raft files, including files that earlier releases wrote.
#include <doctest/doctest.h>
#include "io/loop_test.h"
#include "raft/codec.h"
#include "sim/disk.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/raft_files.h"
#include "sys/disk/raft_records.h"

namespace panal {
namespace {

using raft::Entry;
using raft::EntryType;
using raft::Index;

struct Machine {
  std::shared_ptr<sim::SimFiles> files = std::make_shared<sim::SimFiles>(sim::Random(1));
  test::ManualLoop loop;
  std::unique_ptr<Vault> vault;
  std::unique_ptr<raft::Disk> disk;
  Machine() { loop.timers = true; }

  // Restarts, and returns the contents of the log followed by the snapshot.
  std::string start(bool sealed) {
    disk.reset();
    loop.work.clear();
    vault = sealed ? open_vault(files, "/swarm") : nullptr;
    disk = open_raft_files(loop, files, "/swarm/raft", vault.get());
    const auto p = disk->load();
    REQUIRE_MESSAGE(p.has_value(), p.error().message);
    std::string out;
    for (const auto& e : p->entries) out += e.data + " ";
    for (size_t i = 0; p->snapshot && i < p->snapshot->file->chunk_count(); ++i)
      out += p->snapshot->file->read(i).value_or("damaged");
    return out;
  }
  void write(Index from, const std::string& text) {
    disk->append(from, {{1, EntryType::kCommand, text}}, raft::Disk::WriteMode::kAsync,
                 [](Result<> r) { CHECK(r.has_value()); });
    loop.run();
  }
  void take_snapshot(Index index, const std::string& state) {
    REQUIRE(disk->save_snapshot({index, 1, {}, 0, state}, false).has_value());
  }
  std::string all_files() const {
    std::string out;
    for (const auto& name : files->list("/swarm/raft").value())
      out += files->read("/swarm/raft/" + name, 1 << 20).value();
    return out;
  }
  bool contains_plaintext(const std::string& text) const {
    return all_files().find(text) != std::string::npos;
  }
};

}  // namespace

TEST_CASE("the encrypted log and snapshot contain no plaintext and survive a restart") {
  Machine m;
  m.start(true);
  m.write(1, "secret-one");
  m.take_snapshot(1, "secret-state");
  m.write(2, "secret-two");
  CHECK(!m.contains_plaintext("secret"));
  CHECK(m.start(true) == "secret-one secret-two secret-state");
  m.write(3, "secret-three");
  CHECK(m.start(true) == "secret-one secret-two secret-three secret-state");
  CHECK(!m.contains_plaintext("secret"));
}

TEST_CASE("the first start encrypts the files of releases up to 0.4.0") {
  Machine m;
  m.start(false);
  m.write(1, "secret-one");
  m.take_snapshot(1, "secret-state");
  m.write(2, "secret-two");
  CHECK(m.contains_plaintext("secret"));
  CHECK(m.start(true) == "secret-one secret-two secret-state");
  CHECK(!m.contains_plaintext("secret"));
  CHECK(m.start(true) == "secret-one secret-two secret-state");
}

TEST_CASE("a single-record snapshot of 0.3.0 is encrypted as well") {
  Machine m;
  const std::string old = encode_record(raft::encode_snapshot({7, 1, {}, 0, "secret-state"}));
  REQUIRE((*m.files->create("/swarm/raft/snapshot"))->write(old));
  CHECK(m.start(true) == "secret-state");
  CHECK(!m.contains_plaintext("secret"));
  CHECK(m.start(true) == "secret-state");
}

TEST_CASE("an unencrypted log can be read on a full disk") {
  Machine m;
  m.start(false);
  m.write(1, "one");
  m.take_snapshot(1, std::string(5000, 's'));
  m.write(2, "two");
  m.files->free_bytes = 1000;
  CHECK(m.start(true) == "one two " + std::string(5000, 's'));
  CHECK(m.contains_plaintext("sss"));
  m.files->free_bytes.reset();
  m.start(true);
  CHECK(!m.contains_plaintext("sss"));
}

TEST_CASE("a new key re-encrypts all files and retires the old key") {
  Machine m;
  m.start(true);
  m.write(1, "one");
  m.take_snapshot(1, "state");
  m.write(2, "two");
  const std::string before = m.vault->create_seal().value()->name();
  REQUIRE(m.vault->set_unlock_key("unlock key", 1));
  CHECK(m.vault->find_seal(before));
  m.loop.run();
  CHECK(!m.vault->find_seal(before));
  m.take_snapshot(2, "state");
  m.write(3, "three");
  const auto reopen = [&] {
    m.disk.reset();
    m.vault = open_vault(m.files, "/swarm");
    REQUIRE(m.vault->open());
    m.disk = open_raft_files(m.loop, m.files, "/swarm/raft", m.vault.get());
    return m.disk->load();
  };
  CHECK(!reopen().has_value());
  REQUIRE(m.vault->unlock("unlock key"));
  const auto p = m.disk->load();
  REQUIRE(p.has_value());
  REQUIRE(p->entries.size() == 3);
  CHECK(p->entries[2].data == "three");
}

TEST_CASE("a flipped bit in an encrypted log is an error, even with a matching checksum") {
  Machine m;
  m.start(true);
  m.write(1, "one");
  const std::string path = "/swarm/raft/" + m.files->list("/swarm/raft").value().at(0);
  std::string file = m.files->read(path, 1 << 20).value();
  size_t at = 0;
  const std::string name = decode_record(file, at).value();
  std::string body = decode_record(file, at).value();
  body.back() = static_cast<char>(body.back() ^ 1);
  REQUIRE((*m.files->create(path))->write(encode_record(name) + encode_record(body)));
  CHECK(!open_raft_files(m.loop, m.files, "/swarm/raft", m.vault.get())->load().has_value());
}

}  // namespace panal
