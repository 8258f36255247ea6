// Asks other nodes for the version of their copy before a step that would lose data if theirs is not what
// this node expects: before a primary serves data from an earlier process, and before a copy is deleted.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

class LineageCheck {
 public:
  explicit LineageCheck(const VolumeContext& context);

  Task<Result<DataVersion>> ask(std::string node_id, std::string volume_id);
  // Fails if the data may be stale and a replica is ahead of it. A replica that does not respond within a few
  // seconds does not count, unless it was found to be ahead before.
  Task<Result<>> check_not_stale(CopyPtr copy, Term term);
  // Repeats the check for the copies that passed it with the saved replicas and addresses, which may be as
  // old as the data. Call it after the first assignments from a leader.
  void on_first_assignments();

 private:
  Task<void> ask_replica(CopyPtr copy, std::string node_id, Term term);
  Task<Result<std::string>> on_request(Peer peer, std::string volume_id);

  const VolumeContext& context_;
  bool has_assignments_ = false;
};

// Describes a primary that has less than its replica on the node, and the way out.
VolumeProblem stale_primary_problem(const VolumeContext& context, const VolumeCopy& copy,
                                    const std::string& node_id);

}  // namespace panal
