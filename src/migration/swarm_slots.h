// Derives from the tasks of a service where its slots run. It does no I/O.
#pragma once
#include "migration/inventory.h"
#include "migration/journal.h"

namespace panal::migration {

struct Slot {
  int64_t number = 0;  // 0 for a global service
  std::string node_id;
  std::string final_state;  // "complete" or "failed" if no task follows; otherwise empty
};

bool is_job(const Json& service);
// Returns the slots that have a node, ordered by number.
std::vector<Slot> slots_of(const Json& service, const JsonArray& tasks);
// Returns the IDs of the service's tasks that run and should keep running.
std::set<std::string> running_tasks(const Json& service, const JsonArray& tasks);
// Returns the placements of the replicated services that Docker alone might start without their data, or not
// at all.
std::map<std::string, Placement> find_placements(const SwarmInventory& swarm);
// Also includes the services with data in a swarm of one node, which may have more nodes in the other engine.
std::map<std::string, Placement> find_all_placements(const SwarmInventory& swarm);
// Returns the names of the volumes and the paths of the writable bind mounts.
std::set<std::string> data_sources_of(const Json& service);
// Describes the services with data that have a task on another node than `wanted` has for their name.
std::vector<std::string> find_misplaced_services(const SwarmInventory& swarm,
                                                 const std::map<std::string, Placement>& wanted);
// Returns the service's constraints, each with the nodes' values of the label that it tests.
std::set<std::string> describe_constraints(const Json& service, const JsonArray& nodes);
// Returns their availability, by ID.
std::map<std::string, std::string> find_undrained_nodes(const SwarmInventory& swarm);

}  // namespace panal::migration
