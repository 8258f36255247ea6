#include "unpack/volume/tree_version.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "filetree/tree_scanner.h"

namespace panal {

Result<Fd> create_scratch_file(const std::string& dir) {
  if (Fd fd(::open(dir.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)); fd) return fd;
  // Some file systems lack O_TMPFILE.
  std::string path = dir + "/scratch-XXXXXX";
  Fd fd(::mkostemp(path.data(), O_CLOEXEC));
  if (!fd || ::unlink(path.c_str()) != 0) return fail(sys_error(errno, "create a file in", dir));
  return fd;
}

static Result<Fd> scan_to_manifest(int root, const std::string& scratch_dir) {
  TRY(Fd file, create_scratch_file(scratch_dir));
  TRY(ManifestWriter manifest, ManifestWriter::create(file.get()));
  TRYV(scan_tree(root, [&](FileEntry& entry, int dir, const std::string& name) -> Result<> {
    const Result<> read = read_entry_details(entry, dir, name);
    if (!read && read.error().code != Code::kNotFound) return read;
    // A directory that was just renamed stays in the manifest, because its children still follow.
    return read || entry.is_directory() ? manifest.add(entry) : Result<>{};
  }));
  TRYV(manifest.finish());
  return file;
}

Result<TreeVersion> TreeVersion::open(const VolumeTree& tree, const OwnerMap& owners,
                                      const std::string& scratch_dir) {
  TreeVersion version(tree.live_dir.empty() ? Kind::kSnapshot : Kind::kLive, Fd());
  version.owners_ = owners;
  if (version.kind_ == Kind::kLive) {
    TRY(version.data_, ConfinedTree::open(tree.live_dir));
    TRY(version.manifest_, scan_to_manifest(version.data_root(), scratch_dir));
  } else {
    TRY(version.data_, ConfinedTree::open(tree.content_dir));
    version.content_dir_ = tree.content_dir;
    version.manifest_ = Fd(::open(tree.manifest_path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!version.manifest_) return fail(sys_error(errno, "open", tree.manifest_path));
  }
  TRYV(version.build_index());
  return version;
}

Result<TreeVersion> TreeVersion::open_digests(Kind kind, Fd manifest) {
  TreeVersion version(kind, std::move(manifest));
  TRYV(version.build_index());
  return version;
}

// Reads the whole manifest to find its ID, its root, its total size and the first entry of each inode.
Result<> TreeVersion::build_index() {
  TRY(ManifestReader reader, ManifestReader::open(manifest_.get()));
  id_ = reader.id();
  for (;;) {
    TRY(const auto entry, reader.next());
    if (!entry) break;
    // The root is the entry with the empty path.
    if (entry->path.empty()) root_offset_ = reader.entry_offset();
    if (!entry->is_directory()) inodes_.push_back({entry->inode, entry->type(), reader.entry_offset()});
    total_bytes_ += std::min(entry->size, INT64_MAX - total_bytes_);
  }
  // A manifest starts with its ID, so no entry has the offset 0.
  if (root_offset_ == 0) return fail(Code::kInvalid, "a manifest has no root");
  // The offset is the last sort key, so the entry that remains for an inode is its first path.
  std::ranges::sort(inodes_);
  const auto later_links = std::ranges::unique(
      inodes_, {}, [](const Inode& inode) { return std::pair(inode.number, inode.type); });
  inodes_.erase(later_links.begin(), later_links.end());
  return {};
}

Result<std::optional<FileEntry>> TreeVersion::Cursor::next() {
  TRY(auto entry, reader_.next());
  if (entry) owners_.to_container(*entry);
  return entry;
}

Result<> TreeVersion::for_each(const Visitor& visit) const {
  for (Cursor cursor = begin();;) {
    TRY(const auto entry, cursor.next());
    if (!entry) return {};
    std::string link_to;
    if (const auto inode = find_inode(*entry);
        inode && inodes_[*inode].first_offset != cursor.entry_offset()) {
      TRY(auto first, at_inode(*inode).next());
      link_to = std::move(first->path);
    }
    TRYV(visit(*entry, link_to));
  }
}

std::optional<size_t> TreeVersion::find_inode(const FileEntry& entry) const {
  const auto found = std::ranges::lower_bound(inodes_, Inode{entry.inode, entry.type(), 0});
  if (found == inodes_.end() || found->number != entry.inode || found->type != entry.type())
    return std::nullopt;
  return static_cast<size_t>(found - inodes_.begin());
}

Result<SparseFile> TreeVersion::open_data(const FileEntry& entry) {
  // An empty file has no data to open.
  if (entry.size == 0) return SparseFile();
  // A snapshot stores the data in a clone, which `entry.content` names.
  TRY(Fd fd, data_->open_file(kind_ == Kind::kLive ? entry.path : entry.content, O_RDONLY));
  struct stat info;
  if (::fstat(fd.get(), &info) != 0) return fail(sys_error(errno, "stat", entry.path));
  // The path in a live directory may name another file than it did during the scan.
  if (kind_ == Kind::kLive && (info.st_ino != entry.inode || !S_ISREG(info.st_mode)))
    return fail(Code::kNotFound, entry.path + " was replaced while the volume was being read");
  return SparseFile(std::move(fd));
}

std::optional<BlockChecksums> TreeVersion::open_checksums(const FileEntry& entry) const {
  if (kind_ != Kind::kSnapshot || entry.size == 0) return std::nullopt;
  return BlockChecksums::open(content_dir_ + "/" + entry.content);
}

}  // namespace panal
