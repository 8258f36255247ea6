// Expands the Go template that a file of Traefik's is. This code does no I/O.
#pragma once
#include <span>
#include <string>

#include "base/result.h"

namespace panal::cli {

// Leaves comments and default rules as they are. If `environment` is empty, Traefik's is unknown, so the only
// valid action is {{ env "NAME" }}.
Result<std::string> expand_file_template(const std::string& text, std::span<const std::string> environment);

// Replaces each call of `env` for one of these variables with its value, because only the import knows them.
std::string bind_template_variables(std::string text, std::span<const std::string> environment);

}  // namespace panal::cli
