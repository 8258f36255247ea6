// Serves the leader's knowledge of cluster volumes to the other managers, and follows operations for users.
#pragma once
#include "manager/leader_queries.h"
#include "swarm/volumes/report.h"

namespace panal {

class VolumeObservations;

class VolumeServer {
 public:
  VolumeServer(Loop& loop, LeaderQueries& queries, RaftNode& raft, const VolumeObservations& observations);

  // Returns the status of the named volume, or of all volumes if `name` is empty. It works on any manager. If
  // the leader does not respond within a second, the statuses have no reports.
  Task<std::vector<VolumeStatus>> statuses(std::string name);
  // Waits until the operation has ended, and returns its error. The operation goes on after a timeout.
  Task<Result<>> wait_for_operation(std::string volume_id, uint64_t operation_id, Duration timeout);

 private:
  Loop& loop_;
  LeaderQueries& queries_;
  RaftNode& raft_;
  const VolumeObservations& observations_;
};

}  // namespace panal
