// Parses the --mount option of containers and services.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Converts a value such as "type=bind,source=/x,target=/y,readonly" to the API's Mount.
Result<Json> parse_mount(const std::string& text);
// Resolves a source that begins with a dot against the working directory.
std::string resolve_relative_source(const std::string& source);

}  // namespace panal::cli
