#include "unpack/volume/change_encoder.h"

#include <algorithm>

namespace panal::replication {

using VersionKind = TreeVersion::Kind;

// Clears the fields that have no meaning on another node.
static FileEntry portable(FileEntry entry) {
  entry.inode = 0;
  entry.ctime = {};
  entry.content.clear();
  return entry;
}

ChangeEncoder::ChangeEncoder(TreeVersion& base, TreeVersion& target, Options options)
    : base_(base),
      target_(target),
      options_(std::move(options)),
      content_({.emit = [this](const Message& message) -> Result<> {
                  TRYV(emit_pending_file());
                  return options_.emit(message);
                },
                .digests = options_.sent,
                .verifier = options_.verifier,
                .on_progress =
                    [this](int64_t offset) {
                      options_.on_progress(done_bytes_ + std::min(offset, INT64_MAX - done_bytes_));
                    },
                .staged_chunks = std::move(options_.staged_chunks)}),
      base_cursor_(base.begin()),
      is_taken_(base.inode_count()),
      sources_(target.inode_count()) {}

Result<> ChangeEncoder::run() {
  TRY(next_old_, base_cursor_.next());
  TRYV(target_.for_each([this](const FileEntry& entry, const std::string& link_to) -> Result<> {
    TRYV(add_entry(entry, link_to));
    done_bytes_ += std::min(entry.size, INT64_MAX - done_bytes_);
    options_.on_progress(done_bytes_);
    return {};
  }));
  while (next_old_) TRYV(remove_next_old());
  return leave_directories("");  // No directory contains the root.
}

Result<> ChangeEncoder::add_entry(const FileEntry& entry, const std::string& link_to) {
  // Both manifests have the same order, so an old entry that precedes this one no longer exists.
  while (next_old_ && path_precedes(next_old_->path, entry.path)) TRYV(remove_next_old());
  TRYV(leave_directories(entry.path));
  const OldEntry old = next_old_ && next_old_->path == entry.path ? next_old_ : std::nullopt;
  if (entry.is_directory()) return add_directory(entry, old);
  // The new entry replaces whatever is at its path, so the content of an old directory needs no Remove.
  if (old) TRYV(skip_old_subtree());
  if (!link_to.empty()) return add_hard_link(entry, old, link_to);
  return entry.is_regular() ? add_regular(entry, old) : add_special(entry, old);
}

Result<> ChangeEncoder::add_directory(const FileEntry& entry, const OldEntry& old) {
  // This skips only the old entry itself, because its children are compared with those of `entry` next.
  if (old) {
    TRY(next_old_, base_cursor_.next());
  }
  const bool has_changed = !old || !has_same_metadata(*old, entry);
  if (!old || !old->is_directory()) {
    TRYV(emit_change(entry.path, MakeDirectory{entry.path}));
  } else if (has_changed) {
    // Only the metadata differs, which leave_directories() sends after the directory's content.
    options_.on_difference(entry.path);
  }
  directories_.push_back({portable(entry), has_changed});
  return record(entry);
}

Result<> ChangeEncoder::add_hard_link(const FileEntry& entry, const OldEntry& old,
                                      const std::string& link_to) {
  TRYV(record(entry));
  const auto source = sources_[*target_.find_inode(entry)];
  // The path is already a link to the file that the receiver keeps.
  if (source && old && base_.find_inode(*old) == source) return {};
  return emit_change(entry.path, HardLink{entry.path, link_to});
}

Result<> ChangeEncoder::add_special(const FileEntry& entry, const OldEntry& old) {
  TRYV(record(entry));
  // A symlink, a FIFO or a device stays only if it is unchanged and at the same path. Otherwise, it is
  // created again.
  if (const auto source = find_source(entry, old); source && old && base_.find_inode(*old) == source) {
    TRY(const auto first, base_.at_inode(*source).next());
    if (has_same_metadata(*first, entry)) {
      take_source(entry, *source);
      return {};
    }
  }
  return emit_change(entry.path, PutFile{portable(entry), ""});
}

Result<> ChangeEncoder::add_regular(const FileEntry& entry, const OldEntry& old) {
  const auto inode = find_source(entry, old);
  // The receiver has no file from which this one can be derived, so all its data is sent.
  if (!inode) {
    TRY(SparseFile file, open_and_record(entry));
    TRYV(emit_change(entry.path, PutFile{portable(entry), ""}));
    begin_verifying(entry, /*source=*/nullptr);
    return content_.send_whole(entry, file);
  }
  take_source(entry, *inode);
  TreeVersion::Cursor base = base_.at_inode(*inode);
  TRY(const auto source, base.next());
  const bool is_in_place = old && base_.find_inode(*old) == inode;
  pending_file_ = PutFile{portable(entry), is_in_place ? entry.path : source->path};
  // A renamed file or new metadata is sent at once. Otherwise, PutFile is sent only if some data differs.
  if (!is_in_place || !has_same_metadata(*source, entry)) TRYV(emit_pending_file());
  TRYV(update_regular(entry, *source, base));
  pending_file_.reset();
  return {};
}

Result<> ChangeEncoder::update_regular(const FileEntry& entry, const FileEntry& source,
                                       TreeVersion::Cursor& base) {
  // Two snapshots are compared by the extents of their clones. The same `content` path means the same data.
  if (base_.kind() == VersionKind::kSnapshot) {
    if (entry.content == source.content && entry.size == source.size) return {};
    TRY(SparseFile file, target_.open_data(entry));
    TRY(const SparseFile base_file, base_.open_data(source));
    begin_verifying(entry, &source);
    return content_.send_changed_extents(entry, file, source, base_file);
  }
  // A file with the same ctime as in the last pass is not read, and keeps its digests for the next pass. An
  // empty ctime means that the last pass could not rely on it. Any other file is compared by its digests.
  if (base_.kind() == VersionKind::kSentPass && entry.ctime == source.ctime && entry.ctime != FileTime{} &&
      entry.size == source.size) {
    TRYV(record(entry));
    for (;;) {
      TRY(const auto digest, base.next_digest());
      if (!digest) return {};
      TRYV(options_.sent->add(*digest));
    }
  }
  TRY(SparseFile file, open_and_record(entry));
  begin_verifying(entry, &source);
  // A verification must find what the disk has changed.
  if (base_.kind() == VersionKind::kListing && target_.kind() == VersionKind::kSnapshot)
    drop_cached_data(file.fd());
  return content_.send_changed_chunks(entry, file, base);
}

void ChangeEncoder::begin_verifying(const FileEntry& entry, const FileEntry* source) const {
  if (options_.verifier) options_.verifier->begin_file(entry, source, target_.open_checksums(entry));
}

Result<SparseFile> ChangeEncoder::open_and_record(const FileEntry& entry) {
  auto file = target_.open_data(entry);
  if (!file && !options_.is_changing) return file;
  // The ctime is cleared if the file could not be opened, or if it is too recent to reveal a further write.
  // The next pass then reads the file again.
  FileEntry sent = entry;
  if (!file || entry.ctime >= options_.reliable_ctimes_before) sent.ctime = {};
  TRYV(record(sent));
  return file ? std::move(*file) : SparseFile();
}

std::optional<size_t> ChangeEncoder::find_source(const FileEntry& entry, const OldEntry& old) const {
  std::optional<size_t> source;
  // A listing has the inode numbers of the receiver, so its files are matched by path instead.
  if (base_.kind() != VersionKind::kListing)
    source = base_.find_inode(entry);
  else if (old && old->type() == entry.type())
    source = base_.find_inode(*old);
  return source && !is_taken_[*source] ? source : std::nullopt;
}

void ChangeEncoder::take_source(const FileEntry& entry, size_t source) {
  is_taken_[source] = true;
  sources_[*target_.find_inode(entry)] = source;
}

Result<> ChangeEncoder::skip_old_subtree() {
  const std::string path = next_old_->path;
  do {
    TRY(next_old_, base_cursor_.next());
  } while (next_old_ && is_below(next_old_->path, path));
  return {};
}

Result<> ChangeEncoder::remove_next_old() {
  TRYV(leave_directories(next_old_->path));
  TRYV(emit_change(next_old_->path, Remove{next_old_->path}));
  return skip_old_subtree();
}

Result<> ChangeEncoder::leave_directories(const std::string& path) {
  while (!directories_.empty() && !is_below(path, directories_.back().entry.path)) {
    if (directories_.back().has_changed) TRYV(options_.emit(FinishDirectory{directories_.back().entry}));
    directories_.pop_back();
  }
  return {};
}

Result<> ChangeEncoder::emit_change(const std::string& path, const Message& message) {
  directories_.back().has_changed = true;  // The receiver must restore the parent's mtime.
  options_.on_difference(path);
  return options_.emit(message);
}

Result<> ChangeEncoder::emit_pending_file() {
  if (!pending_file_) return {};
  const PutFile file = *std::exchange(pending_file_, std::nullopt);
  return emit_change(file.entry.path, file);
}

}  // namespace panal::replication
