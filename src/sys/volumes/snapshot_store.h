// The snapshots of one volume. A snapshot is a manifest, which lists the entries in path order and refers to
// a clone (a reflink copy) of each regular file. Snapshots share the clones of files that did not change
// between them. A snapshot appears complete or not at all. All calls block, and only one may run at a time.
//
//   snapshots/NAME               a manifest
//   clones/GENERATION/INODE      a file as it was in the first snapshot that has this version
//   clones/GENERATION/INODE.crc  its checksums, unless it is small
#pragma once
#include "base/fd.h"
#include "io/volume_pool.h"

namespace panal {

// The hidden snapshot that has the checksums of a replica's files, or those from before a move's final
// snapshot. It need not be consistent.
inline constexpr const char* kReceivedSnapshot = ".received";

class SnapshotStore {
 public:
  explicit SnapshotStore(const std::string& volume_dir)
      : manifests_dir_(volume_dir + "/snapshots"), clones_dir_(volume_dir + "/clones") {}

  Result<> create_directories() const;
  VolumeTree tree(const std::string& name) const { return {manifests_dir_ + "/" + name, clones_dir_, {}}; }
  const std::string& clones_dir() const { return clones_dir_; }
  // Omits hidden snapshots, whose names start with a period.
  std::vector<std::string> list() const;
  // The descriptor is invalid if there is no such snapshot.
  Fd open_manifest(const std::string& name) const;
  // Returns the snapshot with the latest checksums: kReceivedSnapshot, or else `previous`, or else the
  // newest. It is empty if there is none.
  std::string checksum_base(const std::string& previous = "") const;

  // Returns a file without a name, which vanishes unless it is published.
  Result<Fd> create_manifest() const;
  // Syncs the manifest and its clones, and then gives it a name.
  Result<> publish(const Fd& manifest, const std::string& name) const;
  Result<> copy(const std::string& from, const std::string& to) const;
  // Replaces any snapshot named `to`, whose clones stay until the next remove().
  Result<> rename(const std::string& from, const std::string& to) const;
  // Also removes all clones that no snapshot refers to, such as those of an interrupted one.
  Result<> remove(const std::vector<std::string>& names) const;

 private:
  Result<std::vector<size_t>> hash_referenced_clones() const;

  std::string manifests_dir_, clones_dir_;
};

Result<> sync_directory(const std::string& path);
// Syncs the whole file system that holds the directory.
Result<> sync_file_system(const std::string& path);

}  // namespace panal
