// Writes the databases' rows, and checks the invariants of cluster volumes:
//
// - Epochs only increase, and only the current primary writes, with one task for each service. The exception
//   is a primary without a lease that a user has replaced.
// - Under manual failover, only a user replaces a primary.
// - A database starts with every row after a restart or a move, and with exactly a snapshot after a failover.
//   That snapshot has every row from before the time that the failover reports.
// - Volumes that fail over together start from one instant.
// - A primary with a restored disk starts no database while it can reach a newer replica.
// - In the end, every other row is in a diverged volume or a named snapshot, unless its node was removed, and
//   no node keeps snapshots that it does not need.
//
// Without other faults, a dead primary must be replaced within 40 seconds, a graceful daemon restart must
// pause no database, and a verification must repair a bad sector. The simulator omits adoption and the expiry
// of schedules, models checksums only by their result, and slows Raft's heartbeat to 600 ms.
#pragma once
#include "sim/volumes/host.h"

namespace panal::volume_sim {

using Hosts = std::vector<std::unique_ptr<Host>>;

class Checker {
 public:
  Checker(sim::SimWorld& world, Hosts& hosts, Ledger& ledger)
      : world_(world), hosts_(hosts), ledger_(ledger) {}

  // Follows the committed state. Call it after each event of a process.
  void observe(sim::SimNode& node);
  void on_start(const Host& host, const Database& database);
  // Appends a row to each volume of each database that can write.
  void write_rows();

  // Permits the volume to continue from older data, because a user or a fault has put that there.
  void allow_older_content(const std::string& volume_id, RowId content) {
    lineages_.at(volume_id).older = content;
  }

  // Returns what has not converged yet, or an empty string. The databases must have stopped writing.
  std::string explain_unconverged(const Store& store) const;
  // Whether every replica has all rows that were written before `time`.
  bool is_replicated(const Store& store, WallTime time) const;
  bool has_rows(const std::string& volume_id) const { return lineages_.at(volume_id).content != kNoRows; }
  void check_no_row_is_lost(const Store& store) const;

  std::set<int> removed_nodes;
  int moves = 0, failovers = 0;

 private:
  struct Lineage {
    ClusterVolume volume;  // as committed
    // The content that the current epoch has. If it is not exact, a later snapshot is correct, too.
    RowId content = kNoRows;
    bool is_exact = true;
    std::optional<RowId> older;
    bool has_forked = false;             // Its snapshot IDs may stand for two states.
    std::set<uint64_t> unfenced_epochs;  // whose primary may go on writing
  };

  void on_new_epoch(const Store& store, Lineage& lineage, const EpochStart& start);
  RowId last_row_before(const Lineage& lineage, WallTime time) const;
  void check_single_writer(const Host& host, const Database& database);
  void check_one_instant(const Host& host, const Database& database);
  void check_content(Lineage& lineage, const Host& host);
  std::string explain_copies(const Store& store, const ClusterVolume& volume) const;

  sim::SimWorld& world_;
  Hosts& hosts_;
  Ledger& ledger_;
  std::map<std::string, Lineage> lineages_;  // by volume ID
  uint64_t index_ = 0;
};

}  // namespace panal::volume_sim
