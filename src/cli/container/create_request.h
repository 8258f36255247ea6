// Builds the body of POST /containers/create from the flags of `create` and `run`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// The directory in the container that receives config.json with --use-api-socket.
inline constexpr std::string_view kContainerConfigDir = "/run/secrets/docker";

Result<JsonObject> make_create_body(const Session& session);

}  // namespace panal::cli
