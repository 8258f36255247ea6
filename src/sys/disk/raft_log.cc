#include "sys/disk/raft_log.h"

#include <algorithm>

#include "base/log.h"
#include "raft/codec.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/raft_segment.h"

namespace panal {

static constexpr size_t kSegmentBytes = 64 << 20;
static constexpr size_t kMaxBufferedLogBytes = 256 << 20;

std::string RaftLog::segment_path(raft::Index number) const { return raft_segment_path(dir_, number); }

bool RaftLog::has_segment(raft::Index number) const {
  return std::ranges::find(segments_, number) != segments_.end();
}

// ---- Recovery

Result<> RaftLog::load(const std::vector<std::string>& names, raft::PersistentState& state) {
  segments_.clear();
  for (const auto& name : names)
    // A segment's name has its number in hex. A ".new" file is an unfinished replacement of a segment.
    if (name.starts_with("log-") && !name.ends_with(".new"))
      segments_.push_back(std::strtoull(name.c_str() + 4, nullptr, 16));
  std::ranges::sort(segments_);
  TRYV(remove_empty_tail_segments());
  // A start of 0 means that no entry has been read yet. If a write to a segment failed, the next segment
  // records how many of its bytes are valid.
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
  return {};
}

// Removes trailing segments without a complete record, because the next append may not start at the index
// in their name.
Result<> RaftLog::remove_empty_tail_segments() {
  for (; !segments_.empty(); segments_.pop_back()) {
    const std::string path = segment_path(segments_.back());
    TRY(const std::string data, files_->read(path, kMaxRaftFileBytes));
    size_t offset = 0;
    // A valid first record holds entries unless it names the encryption key, in which case the second one
    // decides.
    if (const auto name = decode_record(data, offset); name && !key_id_of_seal(*name)) break;
    const size_t size = record_body_size(std::string_view(data).substr(offset));
    size_t next = offset + kRecordHeaderBytes + size;
    // decode_record() advances `offset` only on success, so a nonzero offset is that of the second record.
    if (offset > 0 && decode_record(data, offset)) break;
    // A valid record after an invalid one means corruption, and not an interrupted write.
    if (size > 0 && next < data.size() && decode_record(data, next)) return corrupt_log_error(path);
    TRYV(files_->remove(path));
  }
  return {};
}

// Adds a segment's entries to `state`. The `last` segment may end with an incomplete record, and becomes the
// open file. `valid_bytes` is set if a write to the segment's end had failed.
Result<> RaftLog::load_segment(raft::PersistentState& state, raft::Index number, bool last,
                               std::optional<uint64_t> valid_bytes) {
  const std::string path = segment_path(number);
  TRY(const std::string data, files_->read(path, kMaxRaftFileBytes));
  size_t offset = 0;
  uint64_t position = 0;  // The offset that the record would have without encryption.
  TRY(const SealPtr seal, find_seal(vault_, data, offset));
  const SealPtr current_seal = create_seal(vault_);
  const bool must_rewrite = last || !uses_newest_key(vault_, seal);
  std::string rewritten;
  while (offset < data.size() && (!valid_bytes || position < *valid_bytes)) {
    auto body = decode_record(data, offset);
    if (!body) {
      // Only the very last record can be the result of an interrupted write. Any other invalid one is
      // corruption.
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
  // The last segment is always rewritten, because syncing it would not be enough: after a failed sync, the
  // kernel treats the unwritten pages as clean. Another segment is rewritten only to change its key, so it is
  // still usable after a failure.
  const auto written = replace_durably(*files_, path, rewritten);
  if (!last) {
    if (!written)
      log::warn("failed to encrypt a Raft log segment", {{"file", path}, {"error", written.error().message}});
    return {};
  }
  TRYV(written);
  size_ = position;
  seal_ = current_seal;
  TRY(file_, files_->open(path));
  return {};
}

// ---- Writing

void RaftLog::append(raft::Index from, const std::vector<raft::Entry>& entries, raft::Disk::WriteMode mode,
                     std::function<void(Result<>)> on_done) {
  next_index_ = from + entries.size();
  if (buffer_.empty()) buffered_from_ = from;
  buffer_ += raft::encode_write(from, entries);
  callbacks_.push_back(std::move(on_done));
  if (mode == raft::Disk::WriteMode::kAsync) return flush();
  // A synchronous append blocks and is not retried. It is used only while a replica starts.
  auto callbacks = std::exchange(callbacks_, {});
  const std::string body = std::exchange(buffer_, {});
  Result<> written = file_ ? Result<>() : open_segment(from);
  if (written) written = write_durably(*file_, seal_record(seal_.get(), size_, body));
  if (written) size_ += kRecordHeaderBytes + body.size();
  for (auto& callback : callbacks) callback(written);
}

// Creates the segment that receives the appends from index `from` on, and makes it the open file. After a
// failed write, the tail of the last segment is undefined, so the next segment records how many of its bytes
// are valid. A segment that is still empty is recreated instead.
Result<> RaftLog::open_segment(raft::Index from) {
  // A segment is named after its first index, but the numbers must also ascend after a truncation.
  raft::Index number = segments_.empty() ? from : std::max(from, segments_.back() + 1);
  // size_ counts only the successful writes, so it is the valid length of the segment that is left.
  if (write_error_ && size_ > 0) previous_bytes_ = size_;
  if (size_ == 0 && !segments_.empty()) number = segments_.back();
  TRY(auto file, files_->create(segment_path(number)));
  if (segments_.empty() || segments_.back() != number) segments_.push_back(number);
  size_ = 0;
  file_.reset();
  TRYV(files_->sync_dir(dir_));
  file_ = std::move(file);
  seal_ = create_seal(vault_);
  needs_new_segment_ = false;
  return {};
}

// Only one write is in progress at a time, and appends that arrive meanwhile are batched into the next. A
// new segment starts only here, when no write to the old one is in progress.
void RaftLog::flush() {
  if (writing_ || retry_pending_) return;
  between_writes();
  if (callbacks_.empty()) return;
  if (file_ && size_ == 0) needs_new_segment_ = false;  // The segment is already new.
  if (!file_ || needs_new_segment_ || size_ >= kSegmentBytes)
    if (auto opened = open_segment(buffered_from_); !opened) return retry_write(opened.error());
  struct Write {
    std::string body;
    raft::Index from;
    std::vector<std::function<void(Result<>)>> callbacks;
    size_t size = 0;
    Result<> done;
  };
  writing_ = true;
  auto write =
      std::make_shared<Write>(std::exchange(buffer_, {}), buffered_from_, std::exchange(callbacks_, {}));
  // After a failed write, the new segment's first record also states how many bytes of the old one are valid.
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

// Records a failed write and schedules another flush() in a second. If too much is buffered, it fails the
// pending appends instead. The usual cause is a full disk. The data stays buffered until a retry succeeds.
void RaftLog::retry_write(const Error& error) {
  if (!write_error_)
    log::warn("failed to write the Raft log; retrying every second", {{"error", error.message}});
  write_error_ = error;
  retry_pending_ = true;
  if (buffer_.size() > kMaxBufferedLogBytes) {  // Give up and stop retrying.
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

// A segment has one key, which its first record names. An empty segment can therefore change its key, whereas
// one with records must be closed.
std::vector<raft::Index> RaftLog::switch_to_newest_key() {
  if (file_ && size_ == 0)
    seal_ = create_seal(vault_);
  else if (file_ && !open_segment(next_index_))
    needs_new_segment_ = true;  // Retry at the next write.
  std::vector<raft::Index> closed = segments_;
  // The last segment is either open or, if it is empty, about to be recreated by open_segment().
  const bool is_last_in_use = size_ == 0 || file_;
  if (is_last_in_use && !closed.empty()) closed.pop_back();
  return closed;
}

// ---- Deleting

// Deletes the segments whose entries are all at or below `index`. All entries of a segment precede the number
// of the next one.
void RaftLog::drop_prefix(raft::Index index) {
  for (; segments_.size() > 1 && segments_[1] <= index + 1; segments_.erase(segments_.begin()))
    remover_.add(segment_path(segments_.front()));
}

Result<> RaftLog::reset() {
  ++generation_;
  // The replica has discarded its pending appends. A write in progress ends up in a deleted file.
  buffer_.clear();
  callbacks_.clear();
  file_.reset();
  size_ = 0;
  previous_bytes_.reset();
  // Delete the newest segment first, so that the remains of a crash never appear to continue the snapshot.
  for (; !segments_.empty(); segments_.pop_back()) TRYV(files_->remove(segment_path(segments_.back())));
  return remover_.finish_backwards();
}

}  // namespace panal
