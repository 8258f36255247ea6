// Flags of limits and restarts as the API's HostConfig has them.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

/// What `run` and `update` share; only what is given.
Result<> add_resources(const Args& args, JsonObject& host);
/// "on-failure:3".
Result<Json> parse_restart_policy(const std::string& text);

/// Of flags whose values the parser has checked.
int64_t flag_bytes(const std::string& text);
int64_t flag_nanoseconds(const std::string& text);

}  // namespace panal::cli
