// Converts the flags for resource limits, the restart policy and the health check.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"
#include "model/container.h"

namespace panal::cli {

// Applies the resource flags that `run` and `update` share. It sets only the fields whose flags are given.
Result<> add_resources(const Args& args, JsonObject& host);
// Parses a policy such as "on-failure:3".
Result<Json> parse_restart_policy(const std::string& text);

// These convert flag values that the parser has already validated.
int64_t flag_bytes(const std::string& text);
int64_t flag_nanoseconds(const std::string& text);

// Changes a health check as the flags specify. Returns false if none of them is given.
Result<bool> apply_health_flags(const Args& args, HealthConfig& health);

}  // namespace panal::cli
