#include "sys/disk/raft_key_rotation.h"

#include "base/log.h"
#include "sys/disk/raft_segment.h"

namespace panal {

RaftKeyRotation::RaftKeyRotation(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir,
                                 Vault* vault, RaftLog& log, RaftSnapshots& snapshots)
    : loop_(loop),
      files_(std::move(files)),
      dir_(std::move(dir)),
      vault_(vault),
      log_(log),
      snapshots_(snapshots) {
  log_.between_writes = [this] { run_pending_steps(); };
}

void RaftKeyRotation::watch_vault() {
  if (!vault_) return;
  vault_->on_new_key = [this, alive = std::weak_ptr<char>(alive_)] {
    if (!alive.expired()) schedule();
  };
}

void RaftKeyRotation::schedule() {
  // flush() calls run_pending_steps() once no write is in progress.
  start_pending_ = true;
  loop_.call_after(0s, [this, alive = std::weak_ptr<char>(alive_)] {
    if (!alive.expired()) log_.flush();
  });
}

// If the disk has no space for a copy, the snapshot keeps its old key until the next one replaces it.
void RaftKeyRotation::reencrypt_loaded_snapshot(raft::Snapshot& snapshot) {
  if (!snapshots_.needs_reencryption(*snapshot.file)) return;
  const auto write = [&]() -> Result<std::shared_ptr<const raft::SnapshotFile>> {
    TRY(auto copy, copy_snapshot(*snapshot.file, *snapshots_.create_writer(snapshot)));
    TRYV(snapshots_.replace_current(*copy));
    TRYV(files_->sync_dir(dir_));
    return copy;
  };
  if (auto copy = write())
    snapshot.file = std::move(*copy);
  else
    log::warn("failed to encrypt the latest Raft snapshot", {{"error", copy.error().message}});
}

// Runs the steps that had to wait until no write to the log is in progress: the start of a rotation, and the
// removal of old keys.
void RaftKeyRotation::run_pending_steps() {
  if (std::exchange(start_pending_, false)) {
    remaining_segments_ = log_.switch_to_newest_key();
    reencrypt_next();
  }
  if (std::exchange(key_removal_pending_, false)) remove_old_keys();
}

// Starts to copy the next file: the segments from newest to oldest, and then the snapshot.
void RaftKeyRotation::reencrypt_next() {
  if (reencrypting_) return;
  while (!remaining_segments_.empty()) {
    const raft::Index number = remaining_segments_.back();
    remaining_segments_.pop_back();
    if (log_.has_segment(number) && start_reencrypting_segment(number)) return;
  }
  if (!start_reencrypting_snapshot()) remove_old_keys();
}

// Starts to replace a segment with a copy under the newest key, and calls reencrypt_next() afterwards.
// Returns false if the segment already uses that key or cannot be read.
bool RaftKeyRotation::start_reencrypting_segment(raft::Index number) {
  const std::string path = log_.segment_path(number);
  const auto reader = files_->open_to_read(path);
  // The first record of an encrypted file names its key, so the start of the file is enough.
  const auto head = reader ? (*reader)->read(0, 4096) : std::unexpected(reader.error());
  size_t offset = 0;
  const auto old = head ? find_seal(vault_, *head, offset) : std::unexpected(head.error());
  if (!old || uses_newest_key(vault_, *old)) return false;
  const auto done = std::make_shared<Result<>>();
  reencrypting_ = true;
  loop_.offload(
      [files = files_, path, old = *old, offset, current_seal = create_seal(vault_), done] {
        *done = copy_reencrypted(*files, path, path + ".new", old.get(), offset, *current_seal);
      },
      [this, alive = std::weak_ptr<char>(alive_), number, path, done, generation = log_.generation()] {
        if (alive.expired()) return;
        reencrypting_ = false;
        // The log may have been reset or compacted during the copy, and the rename must not bring the segment
        // back.
        const bool is_current = generation == log_.generation() && log_.has_segment(number);
        if (!*done || !is_current || !files_->rename(path + ".new", path) || !files_->sync_dir(dir_))
          (void)files_->remove(path + ".new");  // The next start removes what is left.
        reencrypt_next();
      },
      Lane::kLong);
  return true;
}

// Starts to replace the snapshot with a copy under the newest key. Returns false if there is no readable
// snapshot, or if it already uses that key.
bool RaftKeyRotation::start_reencrypting_snapshot() {
  raft::Snapshot metadata;
  const auto old = snapshots_.open_current(metadata);
  if (!old || !snapshots_.needs_reencryption(**old)) return false;
  struct Work {
    std::shared_ptr<raft::SnapshotWriter> file;
    Result<std::shared_ptr<const raft::SnapshotFile>> done;
  };
  const auto work = std::make_shared<Work>(snapshots_.create_writer(metadata));
  reencrypting_ = true;
  loop_.offload(
      [old = *old, work] {
        work->done = copy_snapshot(*old, *work->file);
        work->file.reset();
      },
      [this, alive = std::weak_ptr<char>(alive_), work, generation = snapshots_.generation()] {
        if (alive.expired()) return;
        reencrypting_ = false;
        // A failed copy ends the rotation, because reencrypt_next() would try the same snapshot again. The
        // copy is dropped if a newer snapshot has been saved meanwhile.
        if (!work->done) return remove_old_keys();
        if (generation == snapshots_.generation() && snapshots_.replace_current(**work->done))
          (void)files_->sync_dir(dir_);  // The vault syncs it again before it deletes a key.
        reencrypt_next();
      },
      Lane::kLong);
  return true;
}

// Old keys are removed only when no write is in progress, because that write may still use one.
void RaftKeyRotation::remove_old_keys() {
  key_removal_pending_ = log_.is_writing();
  // A snapshot that is being written may use an old key too. If it does, saving it schedules another
  // rotation. Otherwise, the old keys stay in the vault until the next rotation or start.
  if (snapshots_.has_writers() || log_.is_writing() || start_pending_) return;
  // The vault keeps every key that a file names, so the compacted segments are deleted first.
  if (log_.finish_removals()) vault_->remove_unused_keys();
}

}  // namespace panal
