// Serves the routes through which `panal swarm upgrade` upgrades a node. The script setup/node-upgrade does
// the work and holds the state, because both must outlive the daemon.
#pragma once
#include "api/api.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// `program_dir` contains the daemon's executable.
void add_upgrade_routes(Api& api, AsioLoop& loop, const std::string& program_dir);

}  // namespace panal
