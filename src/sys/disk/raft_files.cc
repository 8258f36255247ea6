#include "sys/disk/raft_files.h"

#include <algorithm>

#include "base/text.h"
#include "sys/disk/posix_files.h"
#include "sys/disk/raft_key_rotation.h"
#include "sys/disk/raft_records.h"

namespace panal {
namespace {

class RaftFiles final : public raft::Disk {
 public:
  RaftFiles(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)), vault_(vault) {}

  // A killed process may have left data that exists only in the page cache. Raft relies on everything that
  // this returns, so the directory is synced and the last segment is rewritten.
  Result<raft::PersistentState> load() override {
    if (vault_) TRYV(vault_->open());
    if (vault_ && vault_->locked())
      return fail(Code::kUnavailable, "raft: " + dir_ + " is encrypted, and the swarm is locked");
    TRYV(files_->make_dirs(dir_));
    TRYV(files_->sync_dir(dir_.substr(0, dir_.rfind('/') + 1)));
    TRYV(files_->sync_dir(dir_));
    TRY(const auto names, files_->list(dir_));
    raft::PersistentState state;
    if (std::ranges::find(names, "vote") != names.end()) {
      TRY(const std::string file, files_->read(dir_ + "/vote", 4096));
      size_t offset = 0;
      // The record is "TERM VOTE", in decimal.
      const auto parts = split(decode_record(file, offset).value_or(""), ' ');
      if (parts.size() != 2) return fail(Code::kInternal, "raft: " + dir_ + "/vote is damaged");
      state.term = std::strtoull(parts[0].c_str(), nullptr, 10);
      state.vote = std::strtoull(parts[1].c_str(), nullptr, 10);
    }
    if (std::ranges::find(names, "snapshot") != names.end()) {
      state.snapshot.emplace();
      TRY(state.snapshot->file, snapshots_.open_current(*state.snapshot));
    }
    for (const auto& name : names)  // Temporary files that a crash left behind.
      if (name.ends_with(".new")) (void)files_->remove(dir_ + "/" + name);
    TRYV(log_.load(names, state));
    // This does nothing unless the snapshot is plain or uses an older key.
    if (state.snapshot) key_rotation_.reencrypt_loaded_snapshot(*state.snapshot);
    key_rotation_.watch_vault();
    return state;
  }

  Result<> save_vote(raft::Term term, raft::Id vote) override {
    return replace_durably(*files_, dir_ + "/vote",
                           encode_record(std::to_string(term) + " " + std::to_string(vote)));
  }

  void append(raft::Index from, std::vector<raft::Entry> entries, WriteMode mode,
              std::function<void(Result<>)> on_done) override {
    log_.append(from, entries, mode, std::move(on_done));
  }

  std::string write_error() const override { return log_.write_error(); }

  void run_in_background(std::function<void()> work, std::function<void()> on_done) override {
    // `on_done` is skipped if this object has been destroyed while `work` ran.
    const auto finish = [alive = std::weak_ptr<char>(alive_), on_done = std::move(on_done)] {
      if (!alive.expired()) on_done();
    };
    loop_.offload(std::move(work), finish, Lane::kLong);
  }

  std::shared_ptr<raft::SnapshotWriter> start_snapshot_file(const raft::Snapshot& metadata) override {
    return snapshots_.create_writer(metadata);
  }

  // The state is either an already written `snapshot.file` or `snapshot.data`. With `reset`, the log is
  // discarded and restarts after the snapshot.
  Result<std::shared_ptr<const raft::SnapshotFile>> save_snapshot(const raft::Snapshot& snapshot,
                                                                  bool reset) override {
    auto file = snapshot.file;
    if (!file) {
      const auto writer = snapshots_.create_writer(snapshot);
      TRYV(writer->add_chunk(snapshot.data));
      TRY(file, writer->finish());
    }
    TRYV(snapshots_.replace_current(*file));
    // The key may have changed while the file was written.
    if (snapshots_.needs_reencryption(*file)) key_rotation_.schedule();
    if (!reset) {
      // Compaction deletes only whole segments, and never the open one.
      log_.request_new_segment();
      return file;
    }
    TRYV(files_->sync_dir(dir_));  // The snapshot must be durable before the log is deleted.
    TRYV(log_.reset());
    return file;
  }

  void drop_prefix(raft::Index index) override { log_.drop_prefix(index); }

 private:
  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  RaftLog log_{loop_, files_, dir_, vault_};
  RaftSnapshots snapshots_{files_, dir_, vault_};
  RaftKeyRotation key_rotation_{loop_, files_, dir_, vault_, log_, snapshots_};
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace

std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, std::shared_ptr<DurableFiles> files,
                                            const std::string& dir, Vault* vault) {
  return std::make_unique<RaftFiles>(loop, std::move(files), dir, vault);
}
std::unique_ptr<raft::Disk> open_raft_files(Loop& loop, const std::string& dir, Vault* vault) {
  return open_raft_files(loop, make_posix_files(), dir, vault);
}

}  // namespace panal
