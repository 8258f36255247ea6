// Lets the `secret` and `config` commands share their handlers.
#pragma once
#include "cli/command/session.h"
#include "client/swarm.h"

namespace panal::cli {

inline bool is_secret_command(const Session& session) { return session.command.name.starts_with("secret"); }

// Returns the calls on the type of object that the running command manages.
inline client::SecretApi secrets_or_configs(const Session& session) {
  return is_secret_command(session) ? session.client.secrets() : session.client.configs();
}

}  // namespace panal::cli
