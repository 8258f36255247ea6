// Makes one directory an exact copy of another, with owners, attributes, links, holes and special files. A
// container may change the source meanwhile, so no symlink in it is followed. The copy is exact if the source
// did not change during the last pass.
#pragma once
#include <sys/stat.h>

#include <map>
#include <unordered_map>

#include "base/fd.h"

namespace panal::migration {

class TreeCopy {
 public:
  // The copy of a writable layer omits the attributes that tie it to one overlay mount.
  enum class Kind { kVolume, kWritableLayer };
  TreeCopy(std::string source, std::string target, Kind kind)
      : source_(std::move(source)), target_(std::move(target)), kind_(kind) {}

  // A later pass copies only the files that have changed.
  Result<> run();

 private:
  struct Entry;
  // Mounts and subvolumes in the source repeat inode numbers.
  using FileId = std::pair<dev_t, ino_t>;
  // Any change of a file sets its ctime, and no program can set that back.
  struct Version {
    FileId file;
    int64_t ctime_ns = 0;
    bool operator==(const Version&) const = default;
  };

  Result<> copy_entry(const std::string& source, const std::string& target, const std::string& path);
  Result<> copy_directory(const Entry& entry);
  Result<> copy_file(const Entry& entry);
  Result<> copy_metadata(const Entry& entry) const;

  std::string source_, target_;
  Kind kind_;
  std::unordered_map<std::string, Version> copied_, copied_before_;  // by path
  std::map<FileId, std::string> first_links_;  // the path of each file with several names
  int64_t started_ns_ = 0;
};

// Returns the disk space that the files below a directory use.
int64_t tree_bytes(const std::string& path);

}  // namespace panal::migration
