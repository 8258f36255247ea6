// Decides how the `local` volumes and writable bind mounts of a task affect its placement: which node it
// prefers, whether it waits for that node, and what Panal reports if it starts without its data. It does
// no I/O. Only a label lets a task start without its service's own data.
//
// A location is the node that has the data of one volume. It is eligible if the scheduler's filters accept
// that node for the task. It comes from a record, or else it is "found": a node reports data under the
// volume's name that no task of the service has written, such as that of a Compose project. A record
// only stands in for such a report, so found data replaces it if its node reports none.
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

  // Returns for how long after its creation the task waits for the nodes to report their volumes, or zero.
  Duration report_timeout() const;
  // Returns the locations that were found or have new copies, as the records must state them.
  std::vector<VolumeLocation> unrecorded_locations() const;
  // Returns the recorded locations that found data has replaced.
  const std::vector<VolumeLocation>& empty_locations() const { return empty_locations_; }

  // Returns an eligible node that has data of the task, or null.
  const Node* preferred_node() const;
  // Returns the location that the task must wait for instead of starting on another node, or null.
  const VolumeLocation* awaited_location() const;
  // Whether the task must not start without this data, however long that takes.
  bool is_binding(const VolumeLocation& location) const;
  // Whether the task waits for `old`, an earlier task of its service, to release the volume's node.
  bool waits_for(const ClusterTask& old) const;
  // `location` is the result of awaited_location().
  Wait explain_wait(const VolumeLocation& location) const;
  // Returns the task's warning if it runs on `node`, or an empty string if its data is known to be there.
  std::string warning_on(const Node& node) const;

 private:
  void add_bind_mount_locations(const Service& service);
  bool is_own_data(const VolumeLocation& location, const Service& service) const;
  void add_found_locations(std::vector<std::string> volumes, const std::string& service_name);
  void add_other_copies(const VolumeLocation& location, bool is_found);
  std::string unreported_nodes_warning(const Node& chosen) const;
  std::vector<const Node*> nodes_with_foreign_data(const std::string& volume) const;
  bool is_reported_empty(const VolumeLocation& location) const;
  bool may_have_lost_data(const VolumeLocation& location) const;
  bool is_eligible(const VolumeLocation& location) const;
  bool is_returning(const Node& node) const;
  bool is_about_to_have_room(const Node& node) const;

  const Draft& draft_;
  const ClusterTask& task_;
  Filter failed_filter_;
  VolumeAffinity affinity_ = VolumeAffinity::kNone;
  std::vector<VolumeLocation>
      locations_;  // the service's own, the other recorded ones, and then the found ones
  size_t found_count_ = 0;
  std::vector<std::string> unlocated_volumes_;  // neither recorded nor found
  std::vector<VolumeLocation> empty_locations_;
  std::map<std::string, std::vector<const Node*>> other_copies_;  // by volume; only those not yet on record
  bool needs_reports_ = false;  // A report may still change the location of a volume.
};

// Whether the task stays pending until the nodes have reported their volumes. If so, this schedules another
// pass. The wait is too short to explain in the task's status.
bool waits_for_volume_reports(Draft& draft, const ClusterTask& task, const LocalVolumePlacement& volumes);

// Turns found locations and copies into records when a task is assigned, because afterwards its own data
// would look the same. Use one recorder for a whole draft.
class FoundVolumeRecorder {
 public:
  void record(Draft& draft, const LocalVolumePlacement& volumes);

 private:
  Node& edit_node(const Node& node);

  std::map<std::string, Node> written_nodes_;  // by ID; Draft::node() does not see them
};

}  // namespace panal
