// What the leader knows about cluster volumes beyond the store: the nodes' reports, and when each lease was
// last renewed. It exists only in memory and does no I/O. A new leader assumes that every lease was renewed
// at the start of its term, so forgetting this state is always safe.
#pragma once
#include "store/store.h"
#include "swarm/volumes/report.h"

namespace panal {

class VolumeObservations {
 public:
  // The input that the planner has not seen yet.
  struct Changes {
    std::set<std::string> volume_ids;
    bool has_node_changes = false;  // A node may now be able to take a copy.
  };
  struct NodeStorage {
    uint64_t free_bytes = 0, total_bytes = 0;
    std::string snapshot_error;
    bool is_connected = true;
    std::vector<std::string> volume_ids;
    std::vector<UnlistedCopy> unlisted;
  };
  // A period in which a primary has renewed its lease without a gap.
  struct RenewalPeriod {
    Duration length, time_since_end;
  };

  explicit VolumeObservations(const Store& store) : store_(store) {}

  // Restarts all lease timers. The leader also calls it after a stall.
  void begin_term(MonoTime now);
  void end_term();
  // Sets the time to which lease_remaining() and stalled_for() refer.
  void set_time(MonoTime now) { now_ = now; }

  // Replaces the node's previous report. It truncates the new one, so that a node cannot exhaust the leader's
  // memory. Returns whether the planner has new input.
  bool record_report(const std::string& node_id, NodeVolumeReport report, MonoTime now);
  void on_disconnected(const std::string& node_id);
  // Call these two after each write or removal of such an object.
  void on_volume_written(const std::string& volume_id, MonoTime now);
  void on_node_written(const std::string& node_id);
  // Records that the primary has asked for a lease. Returns whether the planner has new input.
  bool record_renewal(const ClusterVolume& volume, uint64_t ended_extension, MonoTime now);
  Changes take_changes() { return std::exchange(changes_, {}); }

  // Both return null if the node has not reported it in this term.
  const NodeStorage* storage(const std::string& node_id) const;
  const VolumeReport* report(const ClusterVolume& volume, const std::string& node_id) const;
  // Whether the node has sent a volume report in its current session.
  bool is_connected(const std::string& node_id) const;
  // Returns for how much longer a new leader expects the node's first report. It is not positive after that.
  Duration time_to_report(const std::string& node_id) const;
  VolumeStatus status(const ClusterVolume& volume) const;
  // Returns VolumeStatus::namesakes, which status() omits because it must search all nodes.
  std::map<std::string, UnlistedCopy> namesakes(const ClusterVolume& volume) const;

  // Returns the time until the primary has certainly stopped its tasks. It is negative from then on.
  Duration lease_remaining(const ClusterVolume& volume) const;
  // Returns when the primary last asked this leader for a lease in the current epoch and failover mode. The
  // leader relies on the lease only after such a request.
  std::optional<MonoTime> last_renewal(const ClusterVolume& volume) const;
  // Returns the period that ends with last_renewal().
  std::optional<RenewalPeriod> renewal_period(const ClusterVolume& volume) const;
  // Whether the primary has confirmed that it no longer holds the volume's extended lease.
  bool has_extension_ended(const ClusterVolume& volume) const;
  // Returns for how long the current phase of the volume's operation has made no progress. A move times out
  // by this measure.
  Duration stalled_for(const ClusterVolume& volume) const;

 private:
  struct VolumeState {
    std::map<std::string, VolumeReport> reports;  // by node ID
    std::pair<uint64_t, FailoverMode> lease_key;  // the epoch and the mode that the next three belong to
    MonoTime lease_start, renewing_since;
    std::optional<MonoTime> last_renewal;
    uint64_t ended_extension = 0;  // needs no reset, because the numbers of extensions never repeat
    std::pair<uint64_t, VolumeOperationPhase> operation_key;  // the step that the next two belong to
    MonoTime last_progress;
    uint64_t most_copied_bytes = 0;
  };

  const VolumeState* find(const ClusterVolume& volume) const;
  void record_volume(const std::string& node_id, VolumeReport report, MonoTime now);

  const Store& store_;
  std::map<std::string, VolumeState> volumes_;  // by ID; has every volume of the store during a term
  std::map<std::string, NodeStorage> nodes_;
  Changes changes_;
  MonoTime now_;
  std::optional<MonoTime> term_start_;
};

}  // namespace panal
