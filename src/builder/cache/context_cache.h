// Keeps a copy of each recently sent context, so that the next build of the same directory transfers only the
// changes. A copy consists of <dir>/<key> and its file list <dir>/<key>.list, and is valid only while that
// list exists. The least recently used copies are evicted.
#pragma once
#include <set>

#include "builder/cache/mounts.h"
#include "filesync/encoded_file_list.h"

namespace panal {

class ContextCache {
 public:
  // Copies are not synced to disk, so those written under another `boot_id` are discarded.
  ContextCache(Loop& loop, std::string dir, std::string boot_id)
      : loop_(loop), dir_(std::move(dir)), boot_id_(std::move(boot_id)) {}

  // A copy that one build holds exclusively until release().
  struct Copy {
    std::string name, path;
    EncodedFileList entries;  // its current content
    bool reusable = true;     // false for a temporary copy
  };
  // Returns the copy for `key`, which is empty if no valid one exists. The copy is a temporary one if
  // `reusable` is false or another build holds the key.
  Task<Result<Copy>> acquire(std::string key, bool reusable);
  // Keeps the copy for the next build, with `entries` as its content, and evicts old copies. It removes the
  // copy instead if that is temporary, or if `entries` is nullopt because the transfer failed.
  Task<void> release(Copy copy, std::optional<EncodedFileList> entries);
  // Returns the BuildContext::identity of this copy, under which COPY digests are cached. No other copy, and
  // no earlier content, has the same identity.
  std::string identity(const Copy& copy);
  // Makes identity() return a new value for the copy.
  void mark_changed(const Copy& copy) { generations_.erase(copy.name); }
  std::vector<CacheDirectory> list_copies() const;
  // Fails with kConflict while a build holds the copy.
  Task<Result<>> remove(std::string name);

 private:
  Loop& loop_;
  std::string dir_, boot_id_;
  std::set<std::string> in_use_;
  int temporary_count_ = 0;
  std::map<std::string, uint64_t> generations_;  // by the name of the copy
  uint64_t last_generation_ = 0;
};

}  // namespace panal
