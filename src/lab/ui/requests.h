// Converts the JSON bodies of the web UI's requests to arguments of `panal lab`. These functions check the
// types of the members and keep text from becoming a flag; the command checks the values.
#pragma once
#include <string>
#include <vector>

#include "base/json_path.h"
#include "base/result.h"

namespace panal {

// Returns false if the member is absent, and fails if it is not a boolean.
Result<bool> parse_bool_member(const Json& json, std::string_view name);

// Handles a POST to /lab/up, /lab/nodes or /lab/sites, and returns kNotFound for other paths.
Result<std::vector<std::string>> lab_command_args(const std::string& path, const Json& json);

}  // namespace panal
