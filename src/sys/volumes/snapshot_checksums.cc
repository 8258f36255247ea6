#include "sys/volumes/snapshot_checksums.h"

#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <set>

#include "base/log.h"
#include "filetree/block_checksums.h"
#include "sys/volumes/volume_files.h"

namespace panal {
namespace {

constexpr const char* kHasChecksumsAttribute = "user.panal.checksums";

// Finds the clones of a snapshot by the inodes of their files, with 16 bytes for each.
class ClonesByInode {
 public:
  ClonesByInode(const SnapshotStore& store, const std::string& name) : clones_dir_(store.clones_dir()) {
    // What a missing or damaged manifest does not list is read again.
    (void)for_each_entry(store.open_manifest(name), [&](const FileEntry& entry) -> Result<> {
      if (entry.content.empty()) return {};
      const auto generation = generations_.insert(entry.content.substr(0, entry.content.find('/'))).first;
      clones_.push_back({entry.inode, &*generation});
      return {};
    });
    std::ranges::sort(clones_, {}, &Clone::inode);
  }
  ClonesByInode(const ClonesByInode&) = delete;

  // Returns a path, or an empty string.
  std::string find(uint64_t inode) const {
    const auto found = std::ranges::lower_bound(clones_, inode, {}, &Clone::inode);
    if (found == clones_.end() || found->inode != inode) return "";
    return clones_dir_ + "/" + *found->generation + "/" + std::to_string(inode);
  }

 private:
  struct Clone {
    uint64_t inode = 0;
    const std::string* generation = nullptr;
  };
  std::string clones_dir_;
  std::set<std::string> generations_;
  std::vector<Clone> clones_;
};

}  // namespace

bool has_checksums(const Fd& manifest) {
  return ::fgetxattr(manifest.get(), kHasChecksumsAttribute, nullptr, 0) >= 0;
}

Result<> record_snapshot_checksums(const SnapshotStore& store, const Fd& manifest,
                                   const ChecksumOptions& options) {
  using Durability = BlockChecksums::Durability;
  const ClonesByInode base(store, options.base);
  const std::string new_prefix = options.generation + "/";
  bool has_failed = false;
  TRYV(for_each_entry(manifest, [&](const FileEntry& entry) -> Result<> {
    const bool is_new = entry.content.starts_with(new_prefix);
    if (entry.content.empty() || (!is_new && options.older_clones_have_checksums)) return {};
    const std::string path = store.clones_dir() + "/" + entry.content;
    if (BlockChecksums::open(path)) return {};  // Hard links share a clone.
    // An older clone already belongs to a snapshot, which would see incomplete checksums after a crash.
    const auto recorded = BlockChecksums::record(path, base.find(entry.inode),
                                                 is_new ? Durability::kNoSync : Durability::kSync);
    if (!recorded && !std::exchange(has_failed, true))
      log::warn("failed to record the checksums of a file",
                {{"path", entry.path}, {"error", recorded.error().message}});
    return {};
  }));
  if (::fsetxattr(manifest.get(), kHasChecksumsAttribute, "1", 1, 0) != 0)
    return fail(sys_error(errno, "setxattr", kHasChecksumsAttribute));
  return {};
}

}  // namespace panal
