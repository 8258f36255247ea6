// Condenses the store's record of a cluster volume and the nodes' reports into what a user needs to know.
// `volume inspect`, `panal volume status`, the web UI, the metrics and `panal doctor` all show this summary,
// so they agree with each other. It does no I/O.
#pragma once
#include "store/store.h"
#include "swarm/volumes/report.h"

namespace panal {

enum class ReplicaState {
  kCurrent,  // It has a snapshot that is as recent as the interval promises.
  kLagging,  // Its snapshot is older than that.
  kCopying,  // It is not known to have a complete snapshot.
  kDown,     // Its node is down.
  kUnknown,  // The leader has not responded, or has not heard from any of the volume's nodes yet.
};
std::string_view name_of(ReplicaState state);

struct ReplicaSummary {
  std::string node_id, hostname;
  ReplicaState state = ReplicaState::kCopying;
  std::optional<WallTime> synced_at = {};  // It has every write before this time.
  Duration lag = {};                       // the time since `synced_at`
  std::string error = {};
};

enum class VolumeState {
  kUnused,       // The volume has no primary yet, so it has no data.
  kHealthy,      // The primary is up, and the data is protected as configured.
  kDegraded,     // The primary is up, but the summary has a problem.
  kMoving,       // A planned move is in progress.
  kUnavailable,  // No task can use the volume now.
  kUnknown,      // The leader has not responded, or has not heard from the primary yet.
};
std::string_view name_of(VolumeState state);

// A reason why a volume is degraded. doctor/volume_checks.h adds the advice.
struct VolumeDefect {
  enum class Kind {
    kReported,        // by the primary; `reported` has the details
    kUnlistedCopy,    // The node has a newer copy than the swarm knows of.
    kTooFewReplicas,  // If a node is set, it is the primary, and cannot take snapshots.
    kReplicaBehind,   // The node's replica is not current.
    kSplitGroup,      // No node has replicas of all volumes that must fail over together.
  };
  Kind kind = Kind::kTooFewReplicas;
  std::string cause;
  std::string node_id = {};
  VolumeProblem reported = {};
};

struct VolumeSummary {
  struct Diverged {
    std::string node_id, hostname, volume;
  };

  ClusterVolume volume;
  VolumeState state = VolumeState::kUnused;
  std::string message = {};  // explains a state other than kHealthy
  std::string primary_hostname = {};
  bool is_primary_down = false;  // or removed
  std::vector<ReplicaSummary> replicas = {};
  std::vector<Diverged> diverged = {};
  std::vector<std::string> services = {};  // the names of those that mount the volume
  std::vector<VolumeDefect> defects = {};  // The first one is the `message` of a degraded volume.
  std::vector<std::string> hints = {};     // risks that do not make the volume degraded
  std::vector<std::string> warnings = {};  // the hints, and the causes that nodes have reported
  VolumeReport primary_report = {};        // empty without `has_primary_report`
  bool has_primary_report = false;
  std::string failover_node_id = {};                  // the node that a failover would promote, if any
  std::optional<WallTime> failover_loses_since = {};  // unset if that failover would lose nothing
  uint64_t size_bytes = 0;
  Duration interval = {};  // in effect
};

VolumeSummary summarize_volume(const Store& store, const VolumeStatus& status, WallTime now);

// Returns the replica that a failover would promote, or null if there is no candidate. It is also null if the
// best candidate is not a listed replica, as can happen after the swarm was restored from a backup.
const ReplicaSummary* best_replica(const VolumeSummary& summary);

}  // namespace panal
