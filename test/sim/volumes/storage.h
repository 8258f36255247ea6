// A simulated storage pool and its replication streams. As the interfaces promise, each change is atomic and
// durable, but a crash can come just before or just after it. A full disk fails every call that needs space.
#pragma once
#include "io/durable_files.h"
#include "io/volume_streams.h"
#include "model/volume.h"
#include "sim/random.h"
#include "sim/timeline.h"
#include "sim/volumes/ledger.h"

namespace panal::volume_sim {

// What survives a power loss.
struct Disk {
  struct Volume {
    RowId data = kNoRows;
    std::string label;  // of the transfer that wrote `data`
    std::optional<RowId> staged;
    std::map<std::string, RowId> snapshots;
    bool has_bad_sector = false;
  };
  std::map<std::string, Volume> volumes;       // by ID
  std::map<std::string, RowId> local_volumes;  // by name
  bool supports_snapshots = true;
  bool is_full = false;
};

// The path of a `local` volume is this prefix and its name.
constexpr std::string_view kLocalPathPrefix = "local:";

// A transfer and an archive are both the text "ROW LABEL".
std::string encode_content(RowId content, const std::string& label);
std::pair<RowId, std::string> decode_content(const std::string& text);

class SimStorage final : public VolumePool, public VolumeStreams {
 public:
  SimStorage(sim::SimLoop& loop, sim::Random random, Disk& disk, DurableFiles& files, Ledger& ledger)
      : loop_(loop), random_(random), disk_(disk), files_(files), ledger_(ledger) {}
  // Makes every further call fail, because the process has crashed.
  void die() { is_dead_ = true; }

  Task<Result<>> open() override { return work(Space::kNone); }
  PoolStatus status() override;
  Task<Result<>> reserve(int64_t) override { return work(Space::kNeeded); }
  Task<Result<std::vector<std::string>>> list() override;
  Task<Result<>> create(std::string id) override;
  Task<Result<>> remove(std::string id) override;
  std::string data_path(const std::string& id) const override { return id; }
  std::string state_path(const std::string& id) const override { return id; }
  Task<Result<VolumeUsage>> usage(std::string id) override;
  Task<Result<std::string>> stage(std::string id) override;
  Task<Result<>> commit_staged(std::string id) override;
  Task<Result<>> discard_staged(std::string id) override;
  Task<Result<SnapshotResult>> take_snapshot(std::string id, SnapshotOptions options) override;
  Task<Result<std::vector<SnapshotResult>>> take_snapshots(std::vector<SnapshotRequest> requests) override;
  Task<Result<SnapshotUsage>> snapshot_usage(std::string) override { co_return SnapshotUsage{}; }
  Task<Result<>> set_size_limit(std::string, int64_t) override { co_return Result<>{}; }
  Task<Result<>> record_checksums(std::string) override { return work(Space::kNone); }
  Task<Result<>> repair(std::string id, RepairOptions options) override;
  Task<Result<>> copy_snapshot(std::string id, std::string from, std::string to) override;
  Task<Result<std::vector<std::string>>> list_snapshots(std::string id) override;
  Task<Result<>> remove_snapshots(std::string id, std::vector<std::string> names) override;
  VolumeTree snapshot_tree(const std::string& id, const std::string& name) const override {
    return {name, id, {}};
  }

  Task<Result<SendResult>> send(std::string id, SendOptions options, Stream& stream, Cancel cancel) override;
  Task<Result<std::string>> receive(std::string id, Stream& stream, Cancel cancel) override;
  Task<Result<std::string>> recover(std::string id) override;
  Task<Result<>> detach(std::string id) override;
  Task<Result<BackupResult>> backup(std::string id, VolumeTree tree, Sink sink, Cancel cancel,
                                    std::string label) override;
  Task<Result<BackupResult>> backup_to_file(std::string id, VolumeTree tree, std::string path, Cancel cancel,
                                            std::string label) override;
  Task<Result<std::string>> read_backup_label(std::string path, Cancel cancel) override;
  Task<Result<BackupResult>> check_backup(Source, Cancel) override;
  Task<Result<BackupResult>> restore(std::string staged_dir, Source source, Cancel cancel) override;
  Task<Result<>> copy_tree(std::string id, VolumeTree tree, std::string dir, Destination destination,
                           Cancel cancel) override;

 private:
  enum class Space { kNone, kNeeded };
  Task<Result<>> work(Space space);
  Task<Result<>> change(std::string id, Space space, std::function<Result<>(Disk::Volume&)> edit);
  Result<RowId> read_tree(const VolumeTree& tree) const;
  Task<Result<>> transmit(const SendOptions& options, Stream& stream, Cancel cancel);
  Task<Result<std::string>> apply_transfer(std::string id, Stream& stream, Cancel cancel);

  sim::SimLoop& loop_;
  sim::Random random_;
  Disk& disk_;
  DurableFiles& files_;  // for archives
  Ledger& ledger_;
  std::set<std::string> recovered_;  // the volumes whose bad sector a replica has supplied
  bool is_dead_ = false;
};

}  // namespace panal::volume_sim
