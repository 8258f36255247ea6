// Keeps Docker's swarm from moving tasks while they stop, and starts them on the right nodes after a
// rollback.
#pragma once
#include "migration/host.h"
#include "migration/journal.h"

namespace panal::migration {

// Works on either engine.
Result<> set_availability(const client::Client& engine, const std::string& node_id,
                          const std::string& availability);

// Restores Journal::placements, and then activates the nodes. Docker's scheduler takes no hint, so each
// such service is scaled up one slot at a time, while only that slot's node is active. It may be repeated.
Result<> resume_docker_swarm(const Host& host, const Journal& journal);
// Does the same for the nodes that a failed rollback has paused in Panal.
Result<> resume_panal_swarm(const Host& host, const PanalState& state);
// Pauses the nodes that were paused before the migration.
Result<> restore_paused_nodes(const Host& host, const Journal& journal);

// Whether Docker's manager, and not Panal's, responds at the first manager's address.
bool has_first_manager_returned(const Journal& journal);
// Returns when this node's certificate for Docker's swarm was issued, in Unix seconds.
int64_t docker_certificate_time(const Journal& journal);

}  // namespace panal::migration
