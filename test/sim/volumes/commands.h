// Plays the users of the commands that work on a volume's data, and checks the scheduled backups.
#pragma once
#include "sim/volumes/checker.h"

namespace panal::volume_sim {

constexpr const char* kBackupDirectory = "/nas";

class DataCommands {
 public:
  DataCommands(sim::SimWorld& world, const Checker& checker)
      : world_(world), checker_(checker), random_(world.random.fork(23)) {}

  // Starts a command on the leader, which forwards it.
  void start(VolumeCommand command);
  // Also waits for it. Returns nullopt if it has failed.
  std::optional<CommandOutput> run(VolumeCommand command);
  // Takes a snapshot, writes a backup or verifies.
  void make_request();
  // Named snapshots can keep a volume from moving.
  void remove_snapshots();

  // Reads the volume as an off-site backup does. Returns the time of that copy, or nullopt after a failure.
  std::optional<WallTime> export_volume(const ClusterVolume& volume);
  // Whether a replica lacks writes before that time, according to itself or to the primary.
  bool reports_replica_before(const ClusterVolume& volume, WallTime time) const;

  // Fills each node's backup directory as a lost volume of the same name would have left it.
  void add_earlier_backups();
  // Returns a volume that lacks a backup of its own, or an empty string. Each backup must have rows, and the
  // earlier ones must all exist.
  std::string explain_backups(const Store& store);

 private:
  using Outcome = std::shared_ptr<std::optional<Result<CommandOutput>>>;
  Outcome spawn(VolumeCommand command);

  sim::SimWorld& world_;
  const Checker& checker_;
  sim::Random random_;
  std::map<std::string, std::string> earlier_backups_;  // by path
  int snapshot_count_ = 0;
};

}  // namespace panal::volume_sim
