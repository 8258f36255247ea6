// Runs commands and interactive shells in the namespaces of a lab node. The name of a site selects a client
// at that site instead, from which published ports are reached; "switch" is the client at "lan".
#pragma once
#include "lab/lab_state.h"

namespace panal {

// Returns the command's exit status. `bin_dir` is added to its PATH, and DOCKER_HOST selects the node's
// daemon.
Result<int> run_on_node(const LabState& state, const std::string& bin_dir, const std::string& name,
                        std::vector<std::string> command);
// Runs the user's shell, with the node's name as the prompt.
Result<int> run_shell_on_node(const LabState& state, const std::string& bin_dir, const std::string& name);

}  // namespace panal
