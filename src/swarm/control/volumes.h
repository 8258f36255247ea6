// Creates, adopts, moves, fails over and removes cluster volumes. A command only records the
// request. The leader then carries it out, and ClusterVolume::last_result holds the outcome.
#pragma once
#include "swarm/control/context.h"
#include "swarm/volumes/report.h"

namespace panal::control {

// Finds a volume by its exact name. Fails with kNotFound, also for a removed volume.
Result<const ClusterVolume*> find_volume(const Store& store, const std::string& name);

struct VolumeRequest {
  std::string name;
  Labels labels = {};
  std::map<std::string, std::string> options = {};
  // Where to create the volume, usually the manager that got the request. Empty: the leader chooses.
  std::string preferred_node_id = {};
};
// If the volume exists, this changes its options to the given ones, or does nothing if none are given. The
// command may thus be empty.
Result<Command> create_volume(const Context& context, const VolumeRequest& request);
// Converts the local volume of the same name on a node, given by name or ID. Services that mount it are
// stopped meanwhile. If the conversion fails, the cluster volume is removed again.
Result<Command> adopt_volume(const Context& context, const VolumeRequest& request,
                             const std::string& node_name);
// Returns the error with which adopt_volume() would reject the state of the volume, its services or the node.
Result<> check_can_adopt(const Store& store, const std::string& name, const std::string& node_name);
// Fails while a service or an unfinished task uses the volume.
Result<> check_volume_is_unused(const Store& store, const std::string& name, WallTime now);
enum class Deletion { kDelayed, kImmediate };
// The volume must be unused. Its nodes delete their copies after kRemovalDelay, or at once if it has no data.
Result<Command> remove_volume(const Context& context, const std::string& name,
                              Deletion deletion = Deletion::kDelayed);
// Returns the removed volumes that have this name now, or else those that had it before.
std::vector<const ClusterVolume*> find_removed_volumes(const Store& store, const std::string& name);
// These two take the current name of a removed volume, or its former name if that is unambiguous.
Result<Command> purge_volume(const Context& context, const std::string& name);
// An empty `new_name` stands for the former name.
Result<Command> undelete_volume(const Context& context, const std::string& name, const std::string& new_name);

// Stops reporting the data that services have left in a `local` volume on a node, or on all if `node_id` is
// empty. The data stays.
Result<Command> dismiss_left_data(const Context& context, const std::string& name,
                                  const std::string& node_id);

// Moves the volume, and those that share a service with it, without data loss. If `target_name` is empty, a
// replica is preferred.
Result<Command> move_volume(const Context& context, const std::string& name, const std::string& target_name);
// Promotes the replicas of a volume whose primary is down, and of those that share a service with it.
// If `target_name` is empty, the newest one is chosen.
// `statuses` comes from VolumeServer::statuses(). The leader has finished when the epoch has increased, and
// has given up if `failover_target` is empty without that.
Result<Command> fail_over_volume(const Context& context, const std::string& name,
                                 const std::string& target_name, const std::vector<VolumeStatus>& statuses);

// Returns the ID of the operation that one of the commands above starts on the named volume, or 0.
uint64_t started_operation(const Command& command, const std::string& name);

}  // namespace panal::control
