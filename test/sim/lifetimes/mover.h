// Copies and moves data on a simulated disk. Each file and each rename is a step of the host, and a power cut
// may take back whatever the mover has not synced.
#pragma once
#include "project/machine/mover.h"
#include "sim/lifetimes/disk.h"
#include "sim/random.h"

namespace panal::lifetime_sim {

inline const std::string kShare = "/mnt/share";

class MemoryMover final : public project::DataMover {
 public:
  using Paths = std::vector<std::string>;

  MemoryMover(Host& host, MemoryDisk& disk) : host_(host), disk_(disk) {}

  Result<project::Place> locate(const std::string& path) const override;
  Paths list_mount_points(const std::string& directory) const override;
  Result<> copy(const project::CopyJob& job, const std::function<void(uint64_t)>& progress) override;
  Result<> move(const std::string& from, const std::string& to, const Paths& kept) override;
  Result<> discard(const std::string& directory) override;

  // The kernel writes everything back within half a minute.
  void sync() { unsynced_.clear(); }
  void cut_power(sim::Random& random);

  // The remaining members are for the checkers.
  struct Transfer {
    std::string from, to;
    InodePtr file;  // at `to`
    bool is_copy;
  };
  std::vector<Transfer> transfers;  // The reader clears them.

 private:
  struct UnsyncedChange {
    uint64_t device;
    std::function<void()> revert;
  };

  Result<InodePtr> provide_directory(const std::string& path, const Inode& model);
  Result<> copy_entry(const InodePtr& source, const std::string& from, const std::string& to,
                      const Paths& excluded);
  Result<> move_entry(const std::string& from, const std::string& to, const Paths& kept);
  Result<> rename(const std::string& from, const std::string& to);
  Result<> remove_entry(const std::string& path);
  Result<> sync_file_system(const std::string& path);

  Host& host_;
  MemoryDisk& disk_;
  std::vector<UnsyncedChange> unsynced_;
  uint64_t copied_bytes_ = 0;
};

}  // namespace panal::lifetime_sim
