// Finds what prevents a rollback even with --force. It changes nothing.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/journal.h"

namespace panal::migration {

// Each has its remedy. `panal` is empty if its daemon does not respond.
Result<std::vector<std::string>> find_obstacles(const Host& host, const Journal& journal,
                                                const Inventory& panal, bool may_use_old_copies);

// Fails if the first manager is locked or demoted, according to Panal's `info`.
Result<> check_first_manager(const Journal& journal, const Json& info);
// Returns 0 if the number is unknown, as on every node but the first manager.
int64_t count_docker_managers(const Journal& journal);
// Docker has its former constraints, node labels and drained nodes, which may exclude the node with a
// service's current data.
std::vector<std::string> find_moved_services(const Journal& journal, const SwarmInventory& swarm);
// Describes this node's volumes. The first manager adds Docker's services with data that have no task in
// Panal, and which a rollback therefore starts on their former nodes.
Json describe_data_locations(const Journal& journal, const Inventory& panal);
// Compares the results of describe_data_locations() from all nodes.
void check_data_locations(const JsonArray& nodes, std::vector<std::string>& risks,
                          std::vector<std::string>& obstacles);

}  // namespace panal::migration
