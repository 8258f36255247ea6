// Decides how the `local` volumes of a task affect its placement: which node it prefers, whether it waits for
// that node, and what the user is told if it starts without its data. It does no I/O.
//
// A location is the node that has the data of one volume. It is eligible if the scheduler's filters accept
// that node for the task.
#pragma once
#include <functional>

#include "swarm/plan/draft.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/pending_message.h"
#include "swarm/spec/local_volumes.h"

namespace panal {

// Refers to the draft and the task, so it must not be used after either has changed.
class LocalVolumePlacement {
 public:
  // Returns the first of the scheduler's filters that rejects a node for the task.
  using Filter = std::function<std::optional<SchedulingFilter>(const Node&)>;

  LocalVolumePlacement(const Draft& draft, const ClusterTask& task, Filter failed_filter);

  // Returns an eligible node that has data of the task, or null.
  const Node* preferred_node() const;
  // Returns the location that the task must wait for instead of starting on another node, or null.
  const VolumeLocation* awaited_location() const;
  // Whether the task waits for `old`, an earlier task of its service, to release the volume's node.
  bool waits_for(const ClusterTask& old) const;
  // `location` is the result of awaited_location().
  Wait explain_wait(const VolumeLocation& location) const;
  // Returns the task's warning if it runs on `node`, or an empty string if its data is known to be there.
  std::string warning_on(const Node& node) const;

 private:
  bool is_eligible(const VolumeLocation& location) const;
  bool is_returning(const Node& node) const;
  bool is_about_to_have_room(const Node& node) const;

  const Draft& draft_;
  const ClusterTask& task_;
  Filter failed_filter_;
  VolumeAffinity affinity_ = VolumeAffinity::kNone;
  std::vector<VolumeLocation> locations_;  // of the volumes that were used before, in the order of the mounts
  bool follows_bind_mount_ = false;        // The only location is that of a bind mount.
};

// Returns the warning for a service that may start with an empty volume on another node, or an empty string.
std::string local_volume_warning(const Store& store, const ServiceSpec& spec);

}  // namespace panal
