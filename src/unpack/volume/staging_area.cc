#include "unpack/volume/staging_area.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>

#include "sys/tls/sha256_digest.h"
#include "unpack/tree_walk.h"

namespace panal::replication {

static constexpr std::string_view kStagedLinkSuffix = ".link";
static constexpr size_t kStagedNameLength = 32;  // Half of a SHA-256, in hex.
static constexpr int64_t kUncheckedJournalBytes = 1 << 20;
static constexpr int64_t kWritebackBytes = 2 << 20;

std::string staged_name(const std::string& path) { return sha256_hex(path).substr(0, kStagedNameLength); }

std::string staged_link_name(const std::string& path) { return staged_name(path).append(kStagedLinkSuffix); }

Sha256Value staged_chunk_hash(const std::string& name, int64_t offset, std::string_view bytes) {
  Sha256Digest hash;
  hash.add(name + std::to_string(offset) + ":");
  hash.add(bytes);
  return hash.finish_bytes();
}

Result<> StagingArea::remove_links() {
  TRY(const auto names, list_names(dir_));
  for (const std::string& name : names)
    if (name.ends_with(kStagedLinkSuffix) && ::unlinkat(dir_, name.c_str(), 0) != 0)
      return fail(sys_error(errno, "unlink", name));
  return {};
}

Result<> StagingArea::list_chunks(const std::function<Result<>(const Sha256Value&)>& visit) {
  TRYV(remove_links());
  TRY(const auto names, list_names(dir_));
  size_t count = 0;
  for (const std::string& name : names) {
    if (count == kMaxStagedChunks) break;
    SparseFile file(Fd(::openat(dir_, name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)));
    struct stat info;
    if (::fstat(file.fd(), &info) != 0) return fail(sys_error(errno, "open", name));
    TRYV(file.for_each_chunk({0, info.st_size}, [&](const FileChunk& chunk) -> Result<> {
      for (const FileRange data : chunk.data) {
        if (count == kMaxStagedChunks) break;
        ++count;
        TRYV(visit(staged_chunk_hash(name, data.begin, chunk.view(data))));
      }
      return {};
    }));
  }
  return {};
}

Result<> StagingArea::add(const Message& message) {
  // These three messages describe the content of the current file. Staged refers to data that an earlier
  // transfer has already left in its staged file.
  if (const auto* data = std::get_if<Data>(&message)) return add_data(*data);
  if (const auto* staged = std::get_if<Staged>(&message))
    return add_staged_range({staged->offset, staged->offset + staged->length});
  if (const auto* hole = std::get_if<Hole>(&message))
    return add_hole({hole->offset, hole->offset + hole->length});

  // Any other message ends the current file and goes into the journal.
  file_.reset();
  staged_file_.reset();
  if (const auto* file = std::get_if<PutFile>(&message)) {
    TRYV(begin_file(*file));
  } else if (std::holds_alternative<MakeDirectory>(message)) {
    apply_bytes_ += kFileOverheadBytes;
  } else if (std::holds_alternative<Commit>(message)) {
    TRYV(space_.claim(apply_bytes_));
    TRYV(write_journal(message));
    return journal_.flush();
  } else if (!std::holds_alternative<Remove>(message) && !std::holds_alternative<FinishDirectory>(message) &&
             !std::holds_alternative<HardLink>(message)) {
    return unexpected_message();
  }
  return write_journal(message);
}

// Prepares for the data that follows a PutFile. A new file gets its staged file now. The source of a renamed
// file gets a hard link, because the journal may remove its old path before the rename.
Result<> StagingArea::begin_file(const PutFile& file) {
  if (!file.entry.is_regular()) {
    apply_bytes_ += kFileOverheadBytes;
    return {};
  }
  file_ = file;
  if (file.source.empty()) return open_staged_file();
  // The source is checked now, because a journal must not fail after it has been committed.
  if (const auto source = tree_.open_file(file.source, O_RDONLY); !source)
    return fail(with_reason(kReplicaDamaged, wrap("the replica is damaged", source.error())));
  if (file.source == file.entry.path) return {};
  return tree_.link_out(file.source, dir_, staged_link_name(file.entry.path));
}

Result<> StagingArea::open_staged_file() {
  TRYV(space_.claim(kFileOverheadBytes));
  const std::string name = staged_name(file_->entry.path);
  staged_file_ = Fd(::openat(dir_, name.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!staged_file_ || ::ftruncate(staged_file_.get(), file_->entry.size) != 0)
    return fail(sys_error(errno, "stage", file_->entry.path));
  return {};
}

// Fails unless a regular file is being received and the range ends within its announced size.
Result<> StagingArea::check_range(FileRange range) const {
  if (!file_ || range.end > file_->entry.size) return unexpected_message();
  return {};
}

Result<> StagingArea::add_staged_range(FileRange range) {
  TRYV(check_range(range));
  if (!staged_file_) TRYV(open_staged_file());
  // A new file is renamed into place whole. Only the ranges of an existing one go into the journal, to be
  // copied later.
  if (file_->source.empty()) return {};
  // The limit only prevents an overflow. No disk has that much space.
  constexpr int64_t kMaxApplyBytes = INT64_MAX / 4;
  apply_bytes_ = std::min(apply_bytes_ + std::min(range.length(), kMaxApplyBytes), kMaxApplyBytes);
  if (patch_.length() > 0 && patch_.end == range.begin) {
    patch_.end = range.end;
    return {};
  }
  TRYV(flush_patch());
  patch_ = range;
  return {};
}

Result<> StagingArea::add_data(const Data& data) {
  const int64_t length = std::ssize(data.bytes);
  TRYV(add_staged_range({data.offset, data.offset + length}));
  TRYV(space_.claim(length));
  TRYV(write_at(staged_file_.get(), data.offset, data.bytes));
  // A new file is left to the kernel, which allocates it in larger extents.
  if (file_->source.empty()) return {};
  // Scattered patches are slow to write, so the disk starts on them while the rest arrives. The sync before
  // the commit reports any failure.
  dirty_bytes_ += length;
  if (dirty_bytes_ < kWritebackBytes) return {};
  dirty_bytes_ = 0;
  (void)::sync_file_range(staged_file_.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
  return {};
}

Result<> StagingArea::add_hole(FileRange range) {
  TRYV(check_range(range));
  // For a new file, the hole is punched now, because its staged file may have data from an earlier transfer
  // there. For an existing file, it goes into the journal.
  if (file_->source.empty()) return punch_hole(staged_file_.get(), range);
  return write_journal(Hole{range.begin, range.length()});
}

// Writes the pending range `patch_` to the journal as one Staged message.
Result<> StagingArea::flush_patch() {
  const FileRange patch = std::exchange(patch_, {});
  if (patch.length() == 0) return {};
  FieldWriter fields;
  return journal_.write(encode_message(Staged{patch.begin, patch.length()}, fields));
}

Result<> StagingArea::write_journal(const Message& message) {
  TRYV(flush_patch());
  FieldWriter fields;
  const Record record = encode_message(message, fields);
  // A small journal may use the space that is kept free, so that a full disk can still apply deletions.
  journal_bytes_ += std::ssize(record.payload);
  if (journal_bytes_ > kUncheckedJournalBytes) TRYV(space_.claim(std::ssize(record.payload)));
  return journal_.write(record);
}

}  // namespace panal::replication
