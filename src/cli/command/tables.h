// The tables that make up the one table of commands; each stands beside what its commands do.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

Table container_commands();
Table container_streams();
Table image_commands();
Table network_commands();
Table volume_commands();
Table system_commands();
Table context_commands();
Table swarm_commands();
Table node_commands();
Table service_commands();
Table stack_commands();
Table secret_commands();
Table config_commands();
Table care_commands();
Table page_commands();
Table doctor_commands();

}  // namespace panal::cli
