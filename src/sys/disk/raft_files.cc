#include "sys/disk/raft_files.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "raft/codec.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/file_remover.h"
#include "sys/disk/posix_files.h"
#include "sys/disk/raft_records.h"
#include "sys/disk/raft_segment.h"
#include "sys/disk/raft_snapshot_file.h"

namespace panal {
namespace {

using raft::Entry;
using raft::Index;

constexpr size_t kSegmentBytes = 64 << 20;
constexpr size_t kMaxBufferedBytes = 256 << 20;

class RaftFiles final : public raft::Disk {
 public:
  RaftFiles(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)), vault_(vault) {}

  // A killed process may have left data that exists only in the page cache. Raft relies on everything that
  // this returns, so the directory is synced and the last segment is rewritten.
  Result<raft::PersistentState> load() override {
    if (vault_) TRYV(vault_->open());
    if (vault_ && vault_->locked())
      return fail(Code::kUnavailable, "raft: " + dir_ + " is locked by another process");
    TRYV(files_->make_dirs(dir_));
    TRYV(files_->sync_dir(dir_.substr(0, dir_.rfind('/') + 1)));
    TRYV(files_->sync_dir(dir_));
    TRY(const auto names, files_->list(dir_));
    raft::PersistentState state;
    if (std::ranges::find(names, "vote") != names.end()) {
      TRY(const std::string file, files_->read(dir_ + "/vote", 4096));
      size_t offset = 0;
      const auto parts = split(decode_record(file, offset).value_or(""), ' ');
      if (parts.size() != 2) return fail(Code::kInternal, "raft: " + dir_ + "/vote is damaged");
      state.term = std::strtoull(parts[0].c_str(), nullptr, 10);
      state.vote = std::strtoull(parts[1].c_str(), nullptr, 10);
    }
    if (std::ranges::find(names, "snapshot") != names.end()) {
      state.snapshot.emplace();
      TRY(state.snapshot->file, RaftSnapshotFile::open(files_, vault_, dir_ + "/snapshot", *state.snapshot));
    }
    segments_.clear();
    for (const auto& name : names)  // Temporary files that a crash left behind.
      if (name.ends_with(".new")) (void)files_->remove(dir_ + "/" + name);
    for (const auto& name : names)
      if (name.starts_with("log-") && !name.ends_with(".new"))
        segments_.push_back(std::strtoull(name.c_str() + 4, nullptr, 16));
    std::ranges::sort(segments_);
    TRYV(remove_empty_tail_segments());
    state.log_start = 0;
    for (size_t i = 0, count = segments_.size(); i < count; ++i) {
      std::optional<uint64_t> valid_bytes;
      if (i + 1 < count) {
        TRY(valid_bytes, valid_bytes_of_previous_segment(*files_, vault_, segment_path(segments_[i + 1])));
      }
      TRYV(load_segment(state, segments_[i], i + 1 == count, valid_bytes));
    }
    if (state.log_start == 0) state.log_start = state.snapshot ? state.snapshot->index + 1 : 1;
    next_index_ = state.log_start + state.entries.size();
    if (state.snapshot) reencrypt_snapshot(*state.snapshot);
    if (vault_)
      vault_->on_new_key = [this, alive = std::weak_ptr<char>(alive_)] {
        if (!alive.expired()) schedule_key_rotation();
      };
    return state;
  }

  Result<> save_vote(raft::Term term, raft::Id vote) override {
    return replace_durably(*files_, dir_ + "/vote",
                           encode_record(std::to_string(term) + " " + std::to_string(vote)));
  }

  void append(Index from, std::vector<Entry> entries, WriteMode when,
              std::function<void(Result<>)> on_done) override {
    next_index_ = from + entries.size();
    if (buffer_.empty()) buffered_from_ = from;
    buffer_ += raft::encode_write(from, entries);
    callbacks_.push_back(std::move(on_done));
    if (when == WriteMode::kAsync) return flush();
    auto callbacks = std::exchange(callbacks_, {});
    const std::string body = std::exchange(buffer_, {});
    Result<> written = file_ ? Result<>() : open_segment(from);
    if (written) written = write_durably(*file_, seal_record(seal_.get(), size_, body));
    if (written) size_ += kRecordHeaderBytes + body.size();
    for (auto& callback : callbacks) callback(written);
  }

  std::string write_error() const override { return write_error_ ? write_error_->message : ""; }

  void run_in_background(std::function<void()> work, std::function<void()> on_done) override {
    const auto finish = [alive = std::weak_ptr<char>(alive_), on_done = std::move(on_done)] {
      if (!alive.expired()) on_done();
    };
    loop_.offload(std::move(work), finish, Lane::kLong);
  }

  std::shared_ptr<raft::SnapshotWriter> write_state(const raft::Snapshot& metadata) override {
    const std::string path = dir_ + "/state-" + std::to_string(++state_file_count_) + ".new";
    const auto file = create_snapshot_writer(files_, new_seal(), path, metadata);
    std::erase_if(state_writers_, [](const auto& writer) { return writer.expired(); });
    state_writers_.push_back(file);
    return file;
  }

  Result<std::shared_ptr<const raft::SnapshotFile>> save_snapshot(const raft::Snapshot& snapshot,
                                                                  bool reset) override {
    auto state = snapshot.file;
    if (!state) {
      const auto file = write_state(snapshot);
      TRYV(file->add_chunk(snapshot.data));
      TRY(state, file->finish());
    }
    TRYV(static_cast<const RaftSnapshotFile&>(*state).move_to(dir_ + "/snapshot"));
    ++snapshot_generation_;
    // It was started before the key changed.
    if (!uses_newest_key(static_cast<const RaftSnapshotFile&>(*state).seal())) schedule_key_rotation();
    if (!reset) {
      needs_new_segment_ = true;
      return state;
    }
    TRYV(files_->sync_dir(dir_));
    ++log_generation_;
    // The replica has discarded its pending appends. A write in progress ends up in a deleted file.
    buffer_.clear();
    callbacks_.clear();
    file_.reset();
    size_ = 0;
    previous_bytes_.reset();
    // Delete the newest segment first, so that the remains of a crash never appear to continue the snapshot.
    for (; !segments_.empty(); segments_.pop_back()) TRYV(files_->remove(segment_path(segments_.back())));
    TRYV(remover_.finish());
    return state;
  }

  void drop_prefix(Index index) override {
    for (; segments_.size() > 1 && segments_[1] <= index + 1; segments_.erase(segments_.begin()))
      remover_.add(segment_path(segments_.front()));
  }

 private:
  std::string segment_path(Index number) const { return raft_segment_path(dir_, number); }

  // This cannot fail, because load() has opened the vault.
  SealPtr new_seal() {
    if (!vault_) return nullptr;
    auto seal = vault_->create_seal();
    CHECK(seal);
    return std::move(*seal);
  }
  bool uses_newest_key(const SealPtr& seal) const { return !vault_ || (seal && vault_->is_newest(*seal)); }

  // If the disk has no space for a copy, the snapshot keeps its old key until the next one replaces it.
  void reencrypt_snapshot(raft::Snapshot& snapshot) {
    if (uses_newest_key(static_cast<const RaftSnapshotFile&>(*snapshot.file).seal())) return;
    const auto write = [&]() -> Result<std::shared_ptr<const raft::SnapshotFile>> {
      TRY(const auto state, copy_snapshot(*snapshot.file, *write_state(snapshot)));
      TRYV(static_cast<const RaftSnapshotFile&>(*state).move_to(dir_ + "/snapshot"));
      TRYV(files_->sync_dir(dir_));
      return state;
    };
    if (auto state = write())
      snapshot.file = std::move(*state);
    else
      log::warn("failed to encrypt the latest Raft snapshot", {{"error", state.error().message}});
  }

  // Removes trailing segments without a complete record, because the next append may not start at the index
  // in their name.
  Result<> remove_empty_tail_segments() {
    for (; !segments_.empty(); segments_.pop_back()) {
      const std::string path = segment_path(segments_.back());
      TRY(const std::string data, files_->read(path, kMaxRaftFileBytes));
      size_t offset = 0;
      if (const auto name = decode_record(data, offset); name && !key_id_of_seal(*name)) break;
      const size_t size = record_body_size(std::string_view(data).substr(offset));
      size_t next = offset + kRecordHeaderBytes + size;
      if (offset > 0 && decode_record(data, offset)) break;
      if (size > 0 && next < data.size() && decode_record(data, next)) return corrupt_log_error(path);
      TRYV(files_->remove(path));
    }
    return {};
  }

  Result<> load_segment(raft::PersistentState& state, Index number, bool last,
                        std::optional<uint64_t> valid_bytes) {
    const std::string path = segment_path(number);
    TRY(const std::string data, files_->read(path, kMaxRaftFileBytes));
    size_t offset = 0;
    uint64_t position = 0;  // The offset that the record would have without encryption.
    TRY(const SealPtr seal, find_seal(vault_, data, offset));
    const SealPtr current_seal = new_seal();
    const bool must_rewrite = last || !uses_newest_key(seal);
    std::string rewritten;
    while (offset < data.size() && (!valid_bytes || position < *valid_bytes)) {
      auto body = decode_record(data, offset);
      if (!body) {
        const uint32_t size = record_body_size(std::string_view(data).substr(offset));
        size_t next = offset + kRecordHeaderBytes + size;
        if (!last || (size > 0 && next < data.size() && decode_record(data, next)))
          return corrupt_log_error(path);
        log::warn("truncated an incomplete record at the end of the Raft log",
                  {{"file", path}, {"bytes", data.size() - offset}});
        break;
      }
      if (seal) {
        auto opened = seal->decrypt(position, *body);
        if (!opened) return corrupt_log_error(path);
        body = std::move(*opened);
      }
      if (must_rewrite) rewritten += seal_record(current_seal.get(), position, *body);
      position += kRecordHeaderBytes + body->size();
      TRY(auto appends, raft::decode_write(*body));
      for (auto& [from, entries] : appends) {
        if (from < state.log_start || state.log_start == 0) {
          state.log_start = from;
          state.entries.clear();  // This append truncates all earlier entries.
        }
        if (from > state.log_start + state.entries.size())
          return fail(Code::kInternal, "raft: " + path + ": entries are missing");
        state.entries.resize(from - state.log_start);
        std::ranges::move(entries, std::back_inserter(state.entries));
      }
    }
    if (!must_rewrite) return {};
    // Syncing the last segment would not be enough: after a failed sync, the kernel treats the unwritten
    // pages as clean.
    const auto written = replace_durably(*files_, path, rewritten);
    if (!last) {
      if (!written)
        log::warn("failed to encrypt a Raft log segment",
                  {{"file", path}, {"error", written.error().message}});
      return {};
    }
    TRYV(written);
    size_ = position;
    seal_ = current_seal;
    TRY(file_, files_->open(path));
    return {};
  }

  // After a failed write, the tail of the last segment is undefined, so the next segment records how many of
  // its bytes are valid. A segment that is still empty is recreated instead.
  Result<> open_segment(Index from) {
    Index number = segments_.empty() ? from : std::max(from, segments_.back() + 1);
    if (write_error_ && size_ > 0) previous_bytes_ = size_;
    if (size_ == 0 && !segments_.empty()) number = segments_.back();
    TRY(auto file, files_->create(segment_path(number)));
    if (segments_.empty() || segments_.back() != number) segments_.push_back(number);
    size_ = 0;
    file_.reset();
    TRYV(files_->sync_dir(dir_));
    file_ = std::move(file);
    seal_ = new_seal();
    needs_new_segment_ = false;
    return {};
  }

  // Only one write is in progress at a time, and appends that arrive meanwhile are batched into the next. A
  // new segment starts only here, when no write to the old one is in progress.
  void flush() {
    if (writing_ || retry_pending_) return;
    if (std::exchange(key_changed_, false)) start_key_rotation();
    if (std::exchange(key_cleanup_pending_, false)) finish_key_rotation();
    if (callbacks_.empty()) return;
    if (file_ && size_ == 0) needs_new_segment_ = false;  // The segment is already new.
    if (!file_ || needs_new_segment_ || size_ >= kSegmentBytes)
      if (auto opened = open_segment(buffered_from_); !opened) return retry_write(opened.error());
    struct Write {
      std::string body;
      Index from;
      std::vector<std::function<void(Result<>)>> callbacks;
      size_t size = 0;
      Result<> done;
    };
    writing_ = true;
    auto write =
        std::make_shared<Write>(std::exchange(buffer_, {}), buffered_from_, std::exchange(callbacks_, {}));
    const std::string previous = previous_bytes_ ? raft::encode_previous_size(*previous_bytes_) : "";
    loop_.offload(
        [file = file_, seal = seal_, offset = size_, previous, write] {
          const std::string body = previous + write->body;
          write->size = kRecordHeaderBytes + body.size();
          write->done = write_durably(*file, seal_record(seal.get(), offset, body));
        },
        [this, alive = std::weak_ptr<char>(alive_), file = file_, write] {
          if (alive.expired()) return;  // This object was destroyed.
          writing_ = false;
          if (file != file_) return flush();  // A snapshot replaced the log meanwhile.
          if (!write->done) {
            // Retry the failed write together with the appends that have arrived since.
            buffer_.insert(0, write->body);
            buffered_from_ = write->from;
            std::ranges::move(callbacks_, std::back_inserter(write->callbacks));
            callbacks_ = std::move(write->callbacks);
            file_.reset();
            return retry_write(write->done.error());
          }
          size_ += write->size;
          previous_bytes_.reset();
          if (std::exchange(write_error_, std::nullopt))
            log::info("writes to the Raft log have resumed", {{"dir", dir_}});
          for (auto& callback : write->callbacks) callback({});
          flush();
        },
        Lane::kRaftLog);
  }

  // ---- Key rotation

  void schedule_key_rotation() {
    key_changed_ = true;
    loop_.call_after(0s, [this, alive = std::weak_ptr<char>(alive_)] {
      if (!alive.expired()) flush();
    });
  }

  // New records use the new key. Existing files are re-encrypted in the background, one at a time.
  void start_key_rotation() {
    if (file_ && size_ == 0)
      seal_ = new_seal();
    else if (file_ && !open_segment(next_index_))
      needs_new_segment_ = true;  // Retry at the next write.
    segments_to_reencrypt_ = segments_;
    if (size_ == 0 || file_)
      segments_to_reencrypt_.resize(segments_to_reencrypt_.size() -
                                    std::min<size_t>(segments_to_reencrypt_.size(), 1));
    reencrypt_next();
  }

  void reencrypt_next() {
    if (reencrypting_) return;
    while (!segments_to_reencrypt_.empty()) {
      const Index number = segments_to_reencrypt_.back();
      segments_to_reencrypt_.pop_back();
      if (std::ranges::find(segments_, number) != segments_.end() && start_reencrypting_segment(number))
        return;
    }
    if (!start_reencrypting_snapshot()) finish_key_rotation();
  }

  // Returns false if the segment already uses the newest key or cannot be read.
  bool start_reencrypting_segment(Index number) {
    const std::string path = segment_path(number);
    const auto reader = files_->open_to_read(path);
    const auto head = reader ? (*reader)->read(0, 4096) : std::unexpected(reader.error());
    size_t offset = 0;
    const auto old = head ? find_seal(vault_, *head, offset) : std::unexpected(head.error());
    if (!old || uses_newest_key(*old)) return false;
    const auto done = std::make_shared<Result<>>();
    reencrypting_ = true;
    loop_.offload(
        [files = files_, path, old = *old, offset, current_seal = new_seal(), done] {
          *done = copy_reencrypted(*files, path, path + ".new", old.get(), offset, *current_seal);
        },
        [this, alive = std::weak_ptr<char>(alive_), number, path, done, generation = log_generation_] {
          if (alive.expired()) return;
          reencrypting_ = false;
          const bool is_current =
              generation == log_generation_ && std::ranges::find(segments_, number) != segments_.end();
          if (!*done || !is_current || !files_->rename(path + ".new", path) || !files_->sync_dir(dir_))
            (void)files_->remove(path + ".new");  // load() removes what is left.
          reencrypt_next();
        },
        Lane::kLong);
    return true;
  }

  bool start_reencrypting_snapshot() {
    raft::Snapshot metadata;
    const auto old = RaftSnapshotFile::open(files_, vault_, dir_ + "/snapshot", metadata);
    if (!old || uses_newest_key((*old)->seal())) return false;
    struct Work {
      std::shared_ptr<raft::SnapshotWriter> file;
      Result<std::shared_ptr<const raft::SnapshotFile>> done;
    };
    const auto work = std::make_shared<Work>(write_state(metadata));
    reencrypting_ = true;
    loop_.offload(
        [old = *old, work] {
          work->done = copy_snapshot(*old, *work->file);
          work->file.reset();
        },
        [this, alive = std::weak_ptr<char>(alive_), work, number = snapshot_generation_] {
          if (alive.expired()) return;
          reencrypting_ = false;
          if (!work->done) return finish_key_rotation();
          if (number == snapshot_generation_ &&
              static_cast<const RaftSnapshotFile&>(**work->done).move_to(dir_ + "/snapshot"))
            (void)files_->sync_dir(dir_);  // The vault syncs it again before it deletes a key.
          reencrypt_next();
        },
        Lane::kLong);
    return true;
  }

  // Old keys are removed only when no write is in progress, because that write may still use one.
  void finish_key_rotation() {
    const bool writers_finished =
        std::ranges::all_of(state_writers_, &std::weak_ptr<raft::SnapshotWriter>::expired);
    key_cleanup_pending_ = writing_;
    if (writers_finished && !writing_ && !key_changed_ && remover_.finish()) vault_->remove_unused_keys();
  }

  // The usual cause is a full disk. The data stays buffered until a retry succeeds.
  void retry_write(const Error& error) {
    if (!write_error_)
      log::warn("failed to write the Raft log; retrying every second", {{"error", error.message}});
    write_error_ = error;
    retry_pending_ = true;
    if (buffer_.size() > kMaxBufferedBytes) {  // Give up and stop retrying.
      const auto callbacks = std::exchange(callbacks_, {});
      buffer_.clear();
      for (auto& callback : callbacks) callback(std::unexpected(error));
      return;
    }
    loop_.call_after(1s, [this, alive = std::weak_ptr<char>(alive_)] {
      if (alive.expired()) return;
      retry_pending_ = false;
      flush();
    });
  }

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  std::string buffer_;
  Index buffered_from_ = 0;  // The first index in buffer_.
  std::vector<std::function<void(Result<>)>> callbacks_;
  std::shared_ptr<DurableFiles::File> file_;
  SealPtr seal_;     // Of file_.
  size_t size_ = 0;  // Of file_, without the encryption overhead.
  std::vector<Index> segments_;
  FileRemover remover_{loop_, files_, dir_};  // Deletes compacted segments.
  Index next_index_ = 1;                      // The index after the last entry.
  uint64_t state_file_count_ = 0;             // Makes temporary file names unique.
  bool writing_ = false, needs_new_segment_ = false, retry_pending_ = false;
  // The state of a key rotation.
  bool key_changed_ = false, reencrypting_ = false, key_cleanup_pending_ = false;
  std::vector<Index> segments_to_reencrypt_;
  uint64_t snapshot_generation_ = 0, log_generation_ = 0;  // Incremented when each is replaced.
  std::vector<std::weak_ptr<raft::SnapshotWriter>> state_writers_;
  std::optional<Error> write_error_;        // Set until a write succeeds again.
  std::optional<uint64_t> previous_bytes_;  // Stored in the first record of the open segment.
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
