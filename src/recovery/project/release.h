// Reads a project's release from a swarm's state, and builds the commands that return to it. It does no I/O.
#pragma once
#include "recovery/node/standalone_format.h"
#include "recovery/project/state.h"
#include "swarm/control/context.h"

namespace panal::project_restore {

// Returns the decoded records, by the ID of the node.
Result<std::map<std::string, StandaloneState>> decode_containers(const ProjectRelease& release);
// Adds what the swarm has of the project. The release must have its containers.
Result<> add_swarm_part(const Store& store, const std::string& project, ProjectRelease& release);
// Makes the release at home leave those services stopped, and only those, whose containers a person has
// stopped.
Result<> keep_services_stopped(const ProjectRelease& release, HomeRelease& at_home);
// Returns the mounts' volumes and host paths on one node, and whether each is writable.
Result<std::map<std::string, bool>> list_container_mounts(const ProjectRelease& release,
                                                          const std::string& node_id);

// Returns the creation of a network, secret or config that the release needs, then the write of its services,
// and then an empty command.
Result<Command> next_release_command(const control::Context& context, const std::string& project,
                                     const ProjectRelease& release);
// Fails if the swarm would refuse one of those.
Result<> check_release(const control::Context& context, const std::string& project,
                       const ProjectRelease& release);

// Returns the holds that keep all tasks of the project from their nodes.
RestoreHolds hold_all_tasks(const Store& store, const State& state);
// Returns those that send each slot to the node that has its data.
RestoreHolds steer_tasks(const State& state);
// Returns ProjectRelease::slot_nodes.
RestoreHolds find_slot_nodes(const Store& store, const std::string& project);
// Stops the project's tasks that have reached the state `first`. The orchestrator replaces them.
Command stop_tasks(const Store& store, const std::string& project, TaskState first, WallTime now);
bool has_stopping_task(const Store& store, const std::string& project);
// Removes the waiting tasks of other specs, which an update would only replace one after the other.
Command remove_outdated_tasks(const Store& store, const std::string& project, WallTime now);
bool has_unplaced_task(const Store& store, const std::string& project);

}  // namespace panal::project_restore
