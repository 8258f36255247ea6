// An in-memory disk and state machine for tests of raft::Replica.
#pragma once
#include "raft/replica.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace panal::raft::test {

struct MemorySnapshotFile final : SnapshotFile {
  std::vector<std::string> chunks;
  size_t chunk_count() const override { return chunks.size(); }
  uint64_t bytes() const override { return 1; }
  Result<std::string> read(size_t chunk) const override { return chunks.at(chunk); }
};
struct MemoryWriter final : SnapshotWriter {
  std::shared_ptr<MemorySnapshotFile> state = std::make_shared<MemorySnapshotFile>();
  Result<> add_chunk(const std::string& chunk) override {
    state->chunks.push_back(chunk);
    return {};
  }
  Result<std::shared_ptr<const SnapshotFile>> finish() override { return state; }
};

struct MemoryDisk final : Disk {
  PersistentState stable;
  std::deque<std::function<void()>> pending;  // Appends that are not durable yet, and background work.
  size_t snapshots = 0;
  bool full = false;  // Rejects votes and snapshots.

  Result<PersistentState> load() override {
    if (stable.snapshot && !stable.snapshot->file) attach_file(*stable.snapshot);
    return stable;
  }
  static void attach_file(Snapshot& snapshot) {
    MemoryWriter file;
    (void)file.add_chunk(snapshot.data);
    snapshot.file = file.state;
  }
  Result<> save_vote(Term term, Id vote) override {
    if (full) return fail(Code::kInternal, "no space left on device");
    CHECK(term >= stable.term);
    CHECK((term > stable.term || stable.vote == 0 || vote == stable.vote));
    stable.term = term;
    stable.vote = vote;
    return {};
  }
  void write(Index from, const std::vector<Entry>& entries) {
    REQUIRE(from >= stable.log_start);
    REQUIRE(from <= stable.log_start + stable.entries.size());
    stable.entries.resize(from - stable.log_start);
    stable.entries.insert(stable.entries.end(), entries.begin(), entries.end());
  }
  void append(Index from, std::vector<Entry> entries, WriteMode when,
              std::function<void(Result<>)> done) override {
    if (when == WriteMode::kSync) {
      write(from, entries);
      return done({});
    }
    pending.push_back([this, from, entries = std::move(entries), done = std::move(done)] {
      write(from, entries);
      done({});
    });
  }
  void run_in_background(std::function<void()> work, std::function<void()> done) override {
    pending.push_back([work = std::move(work), done = std::move(done)] {
      work();
      done();
    });
  }
  std::shared_ptr<SnapshotWriter> start_snapshot_file(const Snapshot&) override {
    return std::make_shared<MemoryWriter>();
  }
  Result<std::shared_ptr<const SnapshotFile>> save_snapshot(const Snapshot& s, bool reset) override {
    if (full) return fail(Code::kInternal, "no space left on device");
    ++snapshots;
    stable.snapshot = s;
    if (!s.file) attach_file(*stable.snapshot);
    if (reset) {
      stable.entries.clear();
      stable.log_start = s.index + 1;
      pending.clear();
    }
    return stable.snapshot->file;
  }
  void drop_prefix(Index index) override {
    const auto n = static_cast<long>(std::min<size_t>(stable.entries.size(), index + 1 - stable.log_start));
    stable.entries.erase(stable.entries.begin(), stable.entries.begin() + n);
    stable.log_start = index + 1;
  }
};

struct ListStateMachine final : StateMachine {
  std::vector<std::string> commands;
  Result<> apply(Index, const std::string& command) override {
    if (command == "no") return fail(Code::kInvalid, "refused");
    commands.push_back(command);
    return {};
  }
  struct Source final : SnapshotSource {  // One chunk per hundred commands.
    std::vector<std::string> commands;
    size_t at = 0;
    std::function<std::string()> next_chunk() override {
      if (at > 0 && at >= commands.size()) return nullptr;
      std::string chunk;
      for (const size_t end = at + 100; at < end; ++at)
        if (at < commands.size()) chunk += commands[at] + "\n";
      return [chunk] { return chunk; };
    }
  };
  std::unique_ptr<SnapshotSource> begin_snapshot() override {
    auto copy = std::make_unique<Source>();
    copy->commands = commands;
    return copy;
  }
  struct Builder final : SnapshotBuilder {
    std::vector<std::string> commands;
    Result<> add_chunk(const std::string& data) override {
      for (size_t at = 0, end; (end = data.find('\n', at)) != std::string::npos; at = end + 1)
        commands.push_back(data.substr(at, end - at));
      return {};
    }
  };
  std::shared_ptr<SnapshotBuilder> make_snapshot_builder() override { return std::make_shared<Builder>(); }
  void install_snapshot(SnapshotBuilder& builder) override {
    std::swap(commands, static_cast<Builder&>(builder).commands);
  }
};

}  // namespace panal::raft::test
