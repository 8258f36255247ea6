// Parses the --mount option of containers and services.
#pragma once
#include "base/result.h"
#include "model/container.h"

namespace panal::cli {

// Parses a value such as "type=bind,source=/x,target=/y,readonly".
Result<Mount> parse_mount(const std::string& text);
// Resolves a source that begins with a dot against the working directory.
std::string resolve_relative_source(const std::string& source);

}  // namespace panal::cli
