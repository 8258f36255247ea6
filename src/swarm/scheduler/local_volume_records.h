// Maintains and reads the records of which node last used each `local` volume and each writable bind mount
// (model/local_volume_use.h). They follow from the tasks that have run, so they also cover services that an
// older release created. The scheduler adds one for data that was there before the service. They outlive both
// the service and the node. Nothing here does I/O.
#pragma once
#include "store/store.h"
#include "swarm/plan/draft.h"

namespace panal {

// The node that has the data of a `local` volume, or of a bind mount. `volume` is then its path.
struct VolumeLocation {
  std::string volume, hostname;
  std::string service;         // the name of the service that used the volume there
  const Node* node = nullptr;  // null if the node was removed from the swarm
  // Whether `node` only has the hostname of the removed node. It may be the same machine, or a reinstalled
  // one.
  bool has_rejoined = false;
  uint64_t record_index = 0;
  std::vector<std::string> left_on = {};  // the IDs of the nodes that are known to have another copy
  bool is_borrowed = false;               // The task only follows another service that uses the volume there.
  bool is_own = false;                    // The data is known to be that of the task's service.
};

// Returns where the service last used the volume. If it never did, returns where any service last used it.
// That does not apply to a path, which means different data on each node.
std::optional<VolumeLocation> find_local_volume(const Store& store, const std::string& volume,
                                                const std::string& service_name);

// Returns the node that has joined in place of one that has left the swarm or was a manager before a restore,
// or null.
const Node* find_rejoined_node(const Store& store, const Node& former);

// Whether the service of that name is a job. A job works on the data of other services, so its record only
// stands in until one of them has its own.
bool is_job_name(const Store& store, const std::string& service_name);

// Whether `other` means a volume of its own by that name. The members of a database cluster are often pinned
// to one node each. A service that could run beside the task shares the volume if it only reads it, or
// belongs to the same stack.
bool keeps_own_volume(const Store& store, const Service& other, const std::string& volume,
                      const ClusterTask& task);
// Whether the location is that of another service's own volume, on a node that the task must not use.
bool is_separate_volume(const Store& store, const VolumeLocation& location, const ClusterTask& task);

// Whether the node could run the task, but has not reported its volumes.
bool is_unchecked_node(const ReportedVolumes& reports, const Node& node, const ClusterTask& task);

// Whether the task was given up before its node had confirmed it, as when that node was already unreachable.
bool was_never_accepted(const ClusterTask& task);

// Returns the task that has the service's latest data, or null if no task has run.
const ClusterTask* find_last_writer(const Store& store, const Service& service);

// A `local` volume whose service has gone on with another one of the same name on another node. A node that
// could not be checked at the first start counts, too, until it is found to lack the volume.
struct LeftData {
  std::string volume, service;
  std::string node_id, current_node_id;
  // Whether the service went on with data that its node already had, instead of an empty volume.
  bool has_own_copy = false;
};
std::vector<LeftData> find_left_data(const Store& store);
// Returns which data the service lacks if it has gone on with an empty volume, or an empty string. That ends
// when it returns to the data, or a person dismisses it.
std::string describe_missing_data(const Store& store, const Service& service);
// Returns the writes that end the reports of a volume's left data on a node, or on all if `node_id` is empty.
Command forget_left_data(const Store& store, const std::string& volume, const std::string& node_id,
                         WallTime now);
// Returns the warning for a task that runs without the data on the node `hostname`.
std::string describe_left_data(const std::string& hostname, const std::string& volume);
// The same for a task whose node has data under that name, too.
std::string describe_other_copy(const std::string& hostname, const std::string& volume);
// The same for a node that has not reported whether it has data.
std::string describe_unchecked_node(const std::string& hostname, const std::string& volume);

// Returns the writes that bring the records of these services up to date. IDs of other objects are ignored.
// A command has a limited size, so call it until it returns an empty one.
Command record_local_volumes(const Store& store, const std::set<std::string>& service_ids, WallTime now,
                             const std::optional<ReportedVolumes>& reports = std::nullopt);

// Adds a record to the node, and drops the oldest ones of removed services if it has too many.
void add_local_volume_record(const Store& store, Node& node, LocalVolumeUse use);

// Returns the node's list that has the records of this volume or path.
std::vector<LocalVolumeUse>& records_of(Node& node, const std::string& data_name);

// Adds the write that keeps the node's records to a command that removes the node.
void keep_local_volume_records(const Store& store, const Node& removed, Command& command);

}  // namespace panal
