// Tests the Raft files on a real file system: recovery after a crash, truncation and segments.
#include "sys/disk/raft_files.h"
#include <algorithm>

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include <doctest/doctest.h>
#include "base/fd.h"
#include "io/loop_test.h"
#include "raft/codec.h"
#include "sys/disk/raft_records.h"

namespace panal {
namespace {

using raft::Entry;
using raft::EntryType;

struct TempDirectory {
  std::string path;
  TempDirectory() {
    char name[] = "/tmp/panal-raft-XXXXXX";
    path = ::mkdtemp(name);
  }
  ~TempDirectory() { std::filesystem::remove_all(path); }
  std::vector<std::string> segments() const {
    std::vector<std::string> out;
    for (const auto& e : std::filesystem::directory_iterator(path))
      if (e.path().filename().string().starts_with("log-")) out.push_back(e.path());
    std::ranges::sort(out);
    return out;
  }
};

using test::ManualLoop;
struct StoredFiles {
  TempDirectory& dir;
  ManualLoop loop;
  std::unique_ptr<raft::Disk> disk;
  explicit StoredFiles(TempDirectory& f) : dir(f), disk(open_raft_files(loop, f.path)) {}
  raft::PersistentState load() {
    auto p = disk->load();
    REQUIRE_MESSAGE(p.has_value(), p.error().message);
    return *p;
  }
  size_t acknowledged = 0;
  void append(raft::Index from, std::vector<std::string> commands, raft::Term term = 1) {
    std::vector<Entry> entries;
    entries.reserve(commands.size());
    for (auto& w : commands) entries.push_back({term, EntryType::kCommand, w});
    disk->append(from, entries, raft::Disk::WriteMode::kAsync,
                 [this](Result<> r) { acknowledged += r.has_value(); });
  }
  void write(raft::Index from, std::vector<std::string> commands, raft::Term term = 1) {
    append(from, std::move(commands), term);
    loop.run();
  }
};

std::string text(const raft::PersistentState& p) {
  std::string out = std::to_string(p.log_start) + ":";
  for (const auto& e : p.entries) out += " " + e.data;
  return out;
}
std::string state_of(const raft::Snapshot& snapshot) {
  std::string out;
  for (size_t i = 0; i < snapshot.file->chunk_count(); ++i) out += snapshot.file->read(i).value_or("damaged");
  return out;
}
raft::Snapshot snapshot_at(raft::Index index) {
  return {index, 1, {{1, "a", raft::Role::kVoter}}, 1, "state"};
}

}  // namespace

TEST_CASE("an empty directory is an empty log") {
  TempDirectory f;
  StoredFiles s(f);
  const auto p = s.load();
  CHECK(p.term == 0);
  CHECK(p.vote == 0);
  CHECK(!p.snapshot.has_value());
  CHECK(text(p) == "1:");
}

TEST_CASE("acknowledged writes survive reopening, and appending continues") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    REQUIRE(s.disk->save_vote(3, 2).has_value());
    s.write(1, {"a", "b"});
    s.write(3, {"c"}, 3);
    CHECK(s.acknowledged == 2);
  }
  {
    StoredFiles s(f);
    const auto p = s.load();
    CHECK(p.term == 3);
    CHECK(p.vote == 2);
    CHECK(text(p) == "1: a b c");
    CHECK(p.entries[2].term == 3);
    s.write(4, {"d"});
  }
  StoredFiles s(f);
  CHECK(text(s.load()) == "1: a b c d");
}

TEST_CASE("entries of any content and type are read back") {
  TempDirectory f;
  std::string bytes(1000, '\0');
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 7);
  {
    StoredFiles s(f);
    s.load();
    s.disk->append(1, {{1, EntryType::kChange, bytes}, {2, EntryType::kBarrier, ""}},
                   raft::Disk::WriteMode::kSync, [](Result<> r) { CHECK(r.has_value()); });
  }
  StoredFiles s(f);
  const auto p = s.load();
  REQUIRE(p.entries.size() == 2);
  CHECK(p.entries[0] == Entry{1, EntryType::kChange, bytes});
  CHECK(p.entries[1] == Entry{2, EntryType::kBarrier, ""});
}

TEST_CASE("appending at a lower index truncates the log, also after reopening") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a", "b", "c", "d"});
    s.write(3, {"x"}, 2);
    s.write(4, {"y"}, 2);
  }
  {
    StoredFiles s(f);
    CHECK(text(s.load()) == "1: a b x y");
    s.write(2, {"z"}, 3);
  }
  StoredFiles s(f);
  CHECK(text(s.load()) == "1: a z");
}

TEST_CASE("a write in flight is not acknowledged after the log is closed") {
  TempDirectory f;
  StoredFiles s(f);
  s.load();
  s.append(1, {"a"});
  s.disk.reset();
  s.loop.run();
  CHECK(s.acknowledged == 0);
}

TEST_CASE("an append without entries is acknowledged after what came before it") {
  TempDirectory f;
  StoredFiles s(f);
  s.load();
  s.append(1, {"a"});
  s.append(2, {});
  CHECK(s.acknowledged == 0);
  s.loop.run();
  CHECK(s.acknowledged == 2);
  s.append(2, {});
  s.loop.run();
  CHECK(s.acknowledged == 3);
}

TEST_CASE("a tail torn at any byte is discarded, and the log continues") {
  TempDirectory intact;
  size_t first = 0;
  {
    StoredFiles s(intact);
    s.load();
    s.write(1, {"first"});
    first = read_file(intact.segments()[0])->size();
    s.write(2, {"second"});
  }
  const std::string data = *read_file(intact.segments()[0]);
  for (size_t cut = 0; cut < data.size(); ++cut) {
    TempDirectory f;
    REQUIRE(write_file(f.path + "/log-0000000000000001", data.substr(0, cut)).has_value());
    {
      StoredFiles s(f);
      const auto p = s.load();
      CHECK(p.entries.size() == (cut >= first ? 1 : 0));
      s.write(p.log_start + p.entries.size(), {"next"});
    }
    StoredFiles s(f);
    const auto p = s.load();
    REQUIRE(!p.entries.empty());
    CHECK(p.entries.back().data == "next");
  }
}

TEST_CASE("a flipped byte in the tail of the last segment is a torn tail") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a"});
    s.write(2, {"b"});
  }
  std::string data = *read_file(f.segments()[0]);
  data.back() = static_cast<char>(data.back() ^ 1);
  REQUIRE(write_file(f.segments()[0], data).has_value());
  StoredFiles s(f);
  CHECK(text(s.load()) == "1: a");
}

TEST_CASE("corruption in the middle of the log is an error") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a", "b", "c"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(2), false).has_value());
    s.write(4, {"d"});
  }
  REQUIRE(f.segments().size() == 2);
  std::string data = *read_file(f.segments()[0]);
  data[data.size() / 2] = static_cast<char>(data[data.size() / 2] ^ 1);
  REQUIRE(write_file(f.segments()[0], data).has_value());
  StoredFiles s(f);
  CHECK(!s.disk->load().has_value());
}

TEST_CASE("corruption before valid records of the last segment is not treated as a torn tail") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    for (raft::Index i = 1; i <= 20; ++i) s.write(i, {"acknowledged"});
  }
  std::string data = *read_file(f.segments()[0]);
  data[12] = static_cast<char>(data[12] ^ 1);
  REQUIRE(write_file(f.segments()[0], data).has_value());
  StoredFiles s(f);
  CHECK(!s.disk->load().has_value());
}

TEST_CASE("a new segment with each snapshot; dropping the prefix deletes whole segments only") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a", "b", "c"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(3), false).has_value());
    s.write(4, {"d", "e"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(5), false).has_value());
    s.write(6, {"f"});
    CHECK(f.segments().size() == 3);
    s.disk->drop_prefix(2);
    CHECK(f.segments().size() == 3);
    s.disk->drop_prefix(3);
    s.loop.run();
    CHECK(f.segments().size() == 2);
  }
  StoredFiles s(f);
  const auto p = s.load();
  CHECK(text(p) == "4: d e f");
  REQUIRE(p.snapshot.has_value());
  CHECK(p.snapshot->index == 5);
  CHECK(state_of(*p.snapshot) == "state");
}

TEST_CASE("truncation into an older segment survives reopening and dropping") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a", "b", "c", "d"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(2), false).has_value());
    s.write(5, {"e"});
    s.write(3, {"x"}, 2);
    REQUIRE(s.disk->save_snapshot(snapshot_at(3), false).has_value());
    s.write(4, {"y"}, 2);
  }
  {
    StoredFiles s(f);
    CHECK(text(s.load()) == "1: a b x y");
    s.disk->drop_prefix(3);
    s.write(5, {"z"}, 2);
  }
  StoredFiles s(f);
  const auto p = s.load();
  REQUIRE(p.entries.size() >= 2);
  CHECK(p.log_start + p.entries.size() == 6);
  CHECK(p.entries.back().data == "z");
  CHECK(p.entries[p.entries.size() - 2].data == "y");
}

TEST_CASE("an install empties the log, even with a write in flight") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a", "b"});
    s.append(3, {"late"});
    s.append(4, {"later"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(50), true).has_value());
    s.append(51, {"new"});
    s.loop.run();
    CHECK(s.acknowledged == 2);  // The first write and the one after the install.
  }
  StoredFiles s(f);
  const auto p = s.load();
  CHECK(text(p) == "51: new");
  CHECK(p.snapshot->index == 50);
}

TEST_CASE("an install without anything after it leaves a log that starts behind the snapshot") {
  TempDirectory f;
  {
    StoredFiles s(f);
    s.load();
    s.write(1, {"a"});
    REQUIRE(s.disk->save_snapshot(snapshot_at(9), true).has_value());
  }
  StoredFiles s(f);
  CHECK(text(s.load()) == "10:");
}

TEST_CASE("appends are acknowledged in order and none before it is written") {
  TempDirectory f;
  StoredFiles s(f);
  s.load();
  std::vector<int> order;
  for (int i = 0; i < 5; ++i)
    s.disk->append(static_cast<raft::Index>(i) + 1, {{1, EntryType::kCommand, "x"}},
                   raft::Disk::WriteMode::kAsync, [&order, i](Result<>) { order.push_back(i); });
  CHECK(order.empty());
  s.loop.run();
  CHECK(order == std::vector<int>{0, 1, 2, 3, 4});
}

TEST_CASE("a damaged vote or snapshot is an error") {
  {
    TempDirectory f;
    REQUIRE(write_file(f.path + "/vote", "garbage").has_value());
    CHECK(!StoredFiles(f).disk->load().has_value());
  }
  TempDirectory f;
  REQUIRE(write_file(f.path + "/snapshot", "garbage").has_value());
  CHECK(!StoredFiles(f).disk->load().has_value());
}

TEST_CASE("a single-record snapshot of 0.3.0 is read and can be replaced") {
  TempDirectory f;
  REQUIRE(write_file(f.path + "/snapshot", encode_record(raft::encode_snapshot(snapshot_at(7)))).has_value());
  {
    StoredFiles s(f);
    const auto p = s.load();
    REQUIRE(p.snapshot.has_value());
    CHECK(p.snapshot->index == 7);
    CHECK(p.snapshot->configuration == snapshot_at(7).configuration);
    CHECK(state_of(*p.snapshot) == "state");
    CHECK(text(p) == "8:");
    REQUIRE(s.disk->save_snapshot(snapshot_at(8), false).has_value());
    CHECK(state_of(*p.snapshot) == "state");  // A download in progress can continue.
  }
  StoredFiles s(f);
  CHECK(s.load().snapshot->index == 8);
}

TEST_CASE("a snapshot written in chunks is saved atomically") {
  TempDirectory f;
  StoredFiles s(f);
  s.load();
  auto metadata = snapshot_at(5);
  {
    const auto abandoned = s.disk->start_snapshot_file(metadata);
    REQUIRE(abandoned->add_chunk("half").has_value());
  }
  const auto file = s.disk->start_snapshot_file(metadata);
  for (const char* chunk : {"a", "", "b"}) REQUIRE(file->add_chunk(chunk).has_value());
  metadata.file = *file->finish();
  CHECK(!std::filesystem::exists(f.path + "/snapshot"));
  REQUIRE(s.disk->save_snapshot(metadata, false).has_value());
  CHECK(std::distance(std::filesystem::directory_iterator(f.path), {}) == 1);
  StoredFiles again(f);
  const auto p = again.load();
  REQUIRE(p.snapshot.has_value());
  CHECK(p.snapshot->file->chunk_count() == 3);
  CHECK(state_of(*p.snapshot) == "ab");
  std::string data = *read_file(f.path + "/snapshot");
  REQUIRE(write_file(f.path + "/snapshot", data.substr(0, data.size() - 14)).has_value());
  CHECK(!StoredFiles(f).disk->load().has_value());
}

TEST_CASE("only the owner may read the directory") {
  TempDirectory f;
  f.path += "/deeper";
  StoredFiles s(f);
  s.load();
  REQUIRE(s.disk->save_vote(1, 1).has_value());
  s.write(1, {"secret"});
  struct stat st{};
  REQUIRE(::stat(f.path.c_str(), &st) == 0);
  CHECK((st.st_mode & 077) == 0);
  REQUIRE(::stat(f.segments()[0].c_str(), &st) == 0);
  CHECK((st.st_mode & 077) == 0);
  std::filesystem::remove_all(f.path);
  f.path = f.path.substr(0, f.path.rfind('/'));
}

TEST_CASE("segments rotate under continuous load without losing entries") {
  TempDirectory f;
  std::string last;
  raft::Index next = 1;
  {
    StoredFiles s(f);
    (void)s.load();
    const auto add = [&] {
      last = std::to_string(next) + std::string(8 << 20, 'x');
      s.append(next++, {last});
    };
    add();
    while (next < 22) {  // One write is always in flight when the next arrives.
      add();
      s.loop.run_one();
    }
    s.loop.run();
    CHECK(s.acknowledged == next - 1);
  }
  CHECK(f.segments().size() > 1);
  StoredFiles s(f);
  const auto p = s.load();
  CHECK(p.log_start == 1);
  REQUIRE(p.entries.size() == next - 1);
  CHECK(p.entries.back().data == last);
}

}  // namespace panal
