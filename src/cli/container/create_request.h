// The body of POST /containers/create, from the flags of create and run.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// The folder of config.json there, with --use-api-socket.
inline constexpr std::string_view kContainerConfigDir = "/run/secrets/docker";

Result<JsonObject> make_create_body(const Session& session);

/// The proxies that the settings name for containers and builds, as variables in both cases.
std::map<std::string, std::string> proxy_variables(const Config& config, const std::string& host);

}  // namespace panal::cli
