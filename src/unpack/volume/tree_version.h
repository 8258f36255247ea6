// One version of a volume, opened for reading: its manifest, an index of its inodes, and its data. Entries
// have user and group IDs as containers see them; see owner_map.h. Only the index is in memory, with 24 bytes
// for each file.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include "filetree/block_checksums.h"
#include "filetree/manifest.h"
#include "io/volume_pool.h"
#include "unpack/volume/confined_tree.h"
#include "unpack/volume/sparse_file.h"

namespace panal {

// Creates a file without a name in a directory.
Result<Fd> create_scratch_file(const std::string& dir);

class TreeVersion {
 public:
  enum class Kind {
    kSnapshot,  // The data is in clones.
    kLive,      // The manifest is a scan of a directory that holds the data.
    kSentPass,  // What an earlier pass has sent of a live directory. It has digests instead of data.
    kListing,   // The receiver's files. It has digests, and the inodes are those of another node.
  };
  // Opens a snapshot or a live directory. The latter is scanned into a temporary manifest in `scratch_dir`.
  static Result<TreeVersion> open(const VolumeTree& tree, const OwnerMap& owners,
                                  const std::string& scratch_dir);
  // Opens a version of the kind kSentPass or kListing, for which open_data() must not be called.
  static Result<TreeVersion> open_digests(Kind kind, Fd manifest);

  class Cursor {
   public:
    Cursor(const TreeVersion& version, int64_t offset)
        : reader_(version.manifest_.get(), offset), owners_(version.owners_) {}
    Result<std::optional<FileEntry>> next();
    Result<std::optional<ChunkDigest>> next_digest() { return reader_.next_digest(); }
    int64_t entry_offset() const { return reader_.entry_offset(); }

   private:
    ManifestReader reader_;
    const OwnerMap& owners_;
  };
  Cursor begin() const { return {*this, root_offset_}; }
  // Visits all entries. `link_to` is the first path of a file with several, and is empty for that first one.
  using Visitor = std::function<Result<>(const FileEntry& entry, const std::string& link_to)>;
  Result<> for_each(const Visitor& visit) const;

  // Returns the number that all hard links of a file share, which is below inode_count(). The entry may come
  // from another version. Returns nullopt for a directory, or if this version has no file with that inode
  // number and type.
  std::optional<size_t> find_inode(const FileEntry& entry) const;
  size_t inode_count() const { return inodes_.size(); }
  // The cursor's next entry is the inode's first path.
  Cursor at_inode(size_t index) const { return {*this, inodes_[index].first_offset}; }

  // Opens the data of a regular file in a snapshot or a live directory.
  Result<SparseFile> open_data(const FileEntry& entry);
  // Returns nullopt unless this is a snapshot that has checksums for the file.
  std::optional<BlockChecksums> open_checksums(const FileEntry& entry) const;
  // Returns a descriptor of the file system that holds the data.
  int data_root() const { return data_->root(); }

  Kind kind() const { return kind_; }
  const std::string& id() const { return id_; }
  int64_t total_bytes() const { return total_bytes_; }

 private:
  struct Inode {
    uint64_t number = 0;
    uint32_t type = 0;  // A scan can see two files with one number, if the first was deleted meanwhile.
    int64_t first_offset = 0;
    auto operator<=>(const Inode&) const = default;
  };
  TreeVersion(Kind kind, Fd manifest) : kind_(kind), manifest_(std::move(manifest)) {}
  Result<> build_index();

  Kind kind_;
  Fd manifest_;
  OwnerMap owners_;
  std::optional<ConfinedTree> data_;
  std::string content_dir_;  // Of a snapshot.
  std::string id_;
  int64_t root_offset_ = 0;
  int64_t total_bytes_ = 0;    // Of all entries, so each hard link counts.
  std::vector<Inode> inodes_;  // Sorted, and without directories.
};

}  // namespace panal
