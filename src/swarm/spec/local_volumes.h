// Interprets the `local` named volumes and the writable bind mounts of a service, and the label
// panal.volume-affinity. Their data exists on one node only, so the scheduler keeps a single replica there.
#pragma once
#include "model/volume.h"
#include "store/store.h"

namespace panal {

// A service label. As a swarm label, it sets the default for all services.
constexpr const char* kVolumeAffinityLabel = "panal.volume-affinity";

enum class VolumeAffinity {
  kDefault,    // Without the label, the task waits for the node with its own data, whatever keeps it away.
  kPreferred,  // The task runs on the volume's node if that is eligible, and otherwise on another one.
  kRequired,   // The task also waits for data that it has not used yet, and for a node that has rejoined.
  kNone,       // The scheduler ignores the volume, and nothing warns about it.
};

// Fails if the label has an invalid value.
Result<> check_volume_affinity(const Labels& labels);
// Returns the affinity that the labels of the service or the swarm select.
VolumeAffinity labelled_volume_affinity(const Store& store, const ServiceSpec& spec);
// Returns the affinity that applies to the service. It is kNone unless the service has a single replica,
// or is a replicated job that runs one task at a time.
VolumeAffinity volume_affinity(const Store& store, const ServiceSpec& spec);

// Whether the service wants any tasks, and its labels do not select kNone.
bool cares_about_volumes(const Store& store, const ServiceSpec& spec);

// Whether the mount keeps its data on the task's node, unless a cluster volume has its name.
bool is_local_volume_mount(const Mount& mount);
// Returns the names of the task's `local` volumes that keep their data on its node, with templates expanded.
// It omits a volume whose name differs for each task or node, because no other task would mount it.
std::vector<std::string> local_volume_names(const Store& store, const ClusterTask& task);

// Returns the path on the node if the task can write to it through the mount, or an empty string. System
// paths have sockets, devices and settings, and do not count.
std::string bound_data_path(const Mount& mount);
// Returns those paths of a task, with templates expanded as for volumes. A task with a cluster volume has
// none, because it follows that volume.
std::vector<std::string> bound_data_paths(const Store& store, const ClusterTask& task);
// Returns the names of the `local` volumes, followed by the paths. Either is a "data name".
std::vector<std::string> local_data_names(const Store& store, const ClusterTask& task);
inline bool is_bound_path(const std::string& data_name) { return data_name.starts_with('/'); }
// Returns "volume NAME" or "bind mount PATH".
std::string describe_local_data(const std::string& data_name);
// Whether several machines can mount the same file system of this type.
bool is_network_file_system(std::string_view type);

// Returns the warning for a service whose old and new task would both write to a `local` volume, or an empty
// string. `own_volumes` are this node's, which show what a mount without options refers to.
std::string start_first_warning(const Store& store, const ServiceSpec& spec,
                                const std::map<std::string, Volume>& own_volumes);

}  // namespace panal
