// Keeps the state with which Docker can serve again, out of the reach of a dockerd that is started by hand.
#pragma once
#include "migration/host.h"
#include "migration/journal.h"

namespace panal::migration {

// Keeps Docker's units from starting.
Result<> disable_docker();
// Also removes Docker's firewall rules for `bridges`.
Result<> stop_docker(const Host& host, const Journal& journal, const std::vector<std::string>& bridges,
                     const std::vector<std::string>& bridges_to_delete);
// With views, the directories of the containers and of the volumes move as a whole. Otherwise, only Docker's
// containers and its old copies of volumes move, and other files keep their paths.
Result<> set_docker_state_aside(const Journal& journal);
// It may be repeated.
Result<> restore_docker_state(const Journal& journal);
// Fails if Docker's files have been deleted since a completed migration.
Result<> check_docker_state(const Host& host, const Journal& journal);

}  // namespace panal::migration
