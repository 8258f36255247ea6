// Opens the links to this machine and to the other nodes of its swarm.
#pragma once
#include "cli/command/session.h"
#include "migration/node_link.h"

namespace panal::cli::migrate {

using migration::call_all;
using migration::Links;
using migration::MigrationState;
using migration::NodeLink;
using migration::say;
using migration::state_of;
using migration::Step;

// The SSH destination of each other node, by hostname.
using SshHosts = std::map<std::string, std::string>;

// Also sets how the process handles signals. Fails if the user has selected a remote daemon.
Result<std::unique_ptr<NodeLink>> connect_locally(const Session& session);
// `is_installed` selects the node's own Panal. Otherwise, it must have this release, or gets an archive of
// it.
Result<std::unique_ptr<NodeLink>> connect_over_ssh(const Session& session, const std::string& destination,
                                                   bool is_installed);
// Applies --ssh and --node.
Result<SshHosts> apply_ssh_flags(const Args& args, SshHosts hosts);
// Connects to and locks the other nodes of a migrated swarm. `status` is that of the first link. Returns the
// errors of those that cannot be reached.
Result<std::vector<std::string>> connect_to_migrated_nodes(const Session& session, const Json& status,
                                                           Links& links,
                                                           const JsonObject& lock_arguments = {});

}  // namespace panal::cli::migrate
