// Wraps a manager's Raft disk and keeps the entries that snapshots compact, for the checkers. A single event
// can apply a hundred entries and compact most of them, so the replica's own log is not enough.
#pragma once
#include "base/check.h"
#include "raft/replica.h"

namespace panal::sim {

class RecordedLog final : public raft::Disk {
 public:
  explicit RecordedLog(std::unique_ptr<raft::Disk> inner) : inner_(std::move(inner)) {}

  // Returns the index before the first recorded entry.
  raft::Index base() const { return base_; }
  // Returns null for an index outside the log.
  const raft::Entry* entry(raft::Index index) const {
    return index > base_ && index - base_ <= entries_.size() ? &entries_[index - base_ - 1] : nullptr;
  }

  Result<raft::PersistentState> load() override {
    auto stored = inner_->load();
    if (stored) {
      base_ = stored->log_start - 1;
      entries_.assign(stored->entries.begin(), stored->entries.end());
    }
    return stored;
  }
  Result<> save_vote(raft::Term term, raft::Id vote) override { return inner_->save_vote(term, vote); }
  void append(raft::Index from, std::vector<raft::Entry> entries, WriteMode when,
              std::function<void(Result<>)> done) override {
    CHECK(from > base_ && from - base_ <= entries_.size() + 1);
    entries_.resize(from - base_ - 1);
    entries_.insert(entries_.end(), entries.begin(), entries.end());
    inner_->append(from, std::move(entries), when, std::move(done));
  }
  std::string write_error() const override { return inner_->write_error(); }
  void run_in_background(std::function<void()> work, std::function<void()> done) override {
    inner_->run_in_background(std::move(work), std::move(done));
  }
  std::shared_ptr<raft::SnapshotWriter> start_snapshot_file(const raft::Snapshot& metadata) override {
    return inner_->start_snapshot_file(metadata);
  }
  Result<std::shared_ptr<const raft::SnapshotFile>> save_snapshot(const raft::Snapshot& snapshot,
                                                                  bool reset) override {
    if (reset) {
      base_ = snapshot.index;
      entries_.clear();
    }
    return inner_->save_snapshot(snapshot, reset);
  }
  void drop_prefix(raft::Index index) override { inner_->drop_prefix(index); }

 private:
  std::unique_ptr<raft::Disk> inner_;
  raft::Index base_ = 0;
  std::deque<raft::Entry> entries_;
};

}  // namespace panal::sim
