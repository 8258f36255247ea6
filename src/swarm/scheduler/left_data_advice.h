// Explains which data of `local` volumes and bind mounts stays behind when a node is drained or removed, and
// how a service returns to it. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Returns the commands that move the service to the node, and then leave it free to move again.
std::vector<std::string> commands_to_return(const Store& store, const Service& service, const Node& node);

// Returns the command that lets a service which waits for its data start on another node without it.
std::string command_to_leave_data(const Service& service);

// Each returns one warning for each affected service, ordered by its name.
std::vector<std::string> drain_warnings(const Store& store, const Node& node);
std::vector<std::string> node_removal_warnings(const Store& store, const Node& node);

}  // namespace panal
