// Implements VolumePool with one directory for each volume in a PoolFileSystem. A volume's directory is
// renamed into place when it is complete and out of place before it is deleted, so a crash never leaves a
// partial one.
//
//   ID/data      what containers mount
//   ID/staged    its replacement, during a restore
//   ID/state     the journal of transfers
#pragma once
#include <map>

#include "model/id_map.h"
#include "sys/volumes/pool_file_system.h"
#include "sys/volumes/snapshotter.h"

namespace panal {

class LinuxVolumePool final : public VolumePool {
 public:
  // The mapped root of `ids` owns new volumes.
  LinuxVolumePool(AsioLoop& loop, Snapshotter& snapshotter, const std::string& data_root, IdMap ids)
      : loop_(loop), snapshotter_(snapshotter), file_system_(loop, data_root), ids_(std::move(ids)) {}
  Task<void> stop() { return file_system_.stop(); }

  Task<Result<>> open() override;
  PoolStatus status() override { return file_system_.status(); }
  Task<Result<>> reserve(int64_t bytes) override { return file_system_.reserve(bytes); }

  Task<Result<std::vector<std::string>>> list() override;
  Task<Result<>> create(std::string id) override;
  Task<Result<>> remove(std::string id) override;
  std::string data_path(const std::string& id) const override { return dir(id) + "/data"; }
  std::string state_path(const std::string& id) const override { return dir(id) + "/state"; }
  Task<Result<VolumeUsage>> usage(std::string id) override;
  Task<Result<SnapshotUsage>> snapshot_usage(std::string id) override;
  Task<Result<>> set_size_limit(std::string id, int64_t bytes) override;

  Task<Result<std::string>> stage(std::string id) override;
  Task<Result<>> commit_staged(std::string id) override;
  Task<Result<>> discard_staged(std::string id) override;

  Task<Result<SnapshotResult>> take_snapshot(std::string id, SnapshotOptions options) override;
  Task<Result<std::vector<SnapshotResult>>> take_snapshots(std::vector<SnapshotRequest> requests) override;
  Task<Result<>> record_checksums(std::string id) override;
  Task<Result<>> repair(std::string id, RepairOptions options) override;
  Task<Result<>> copy_snapshot(std::string id, std::string from, std::string to) override;
  Task<Result<std::vector<std::string>>> list_snapshots(std::string id) override;
  Task<Result<>> remove_snapshots(std::string id, std::vector<std::string> names) override;
  VolumeTree snapshot_tree(const std::string& id, const std::string& name) const override {
    return SnapshotStore(dir(id)).tree(name);
  }

 private:
  std::string dir(const std::string& id) const { return file_system_.root() + "/" + id; }
  std::string staged_path(const std::string& id) const { return dir(id) + "/staged"; }
  Task<Result<>> check_exists(std::string id);
  Task<Result<>> change(std::string id, std::function<Result<>()> work);
  Result<> create_data_directory(const std::string& path) const;
  Result<> apply_size_limit(const std::string& id, int64_t bytes) const;
  void remove_leftovers() const;
  Error explain_full_pool(Error error) const;

  AsioLoop& loop_;
  Snapshotter& snapshotter_;
  PoolFileSystem file_system_;
  IdMap ids_;
  std::map<std::string, AsyncMutex> locks_;     // By volume.
  std::map<std::string, int64_t> size_limits_;  // What this daemon has set for a volume's data directory.
  AsyncMutex first_open_;
  bool has_removed_leftovers_ = false;
};

}  // namespace panal
