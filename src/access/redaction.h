// Removes what the role read must not learn from a response: the values of environment variables, commands,
// the data of configs, the options of log and volume drivers, password hashes and join tokens.
#pragma once
#include "base/json.h"

namespace panal::access {

constexpr const char* kHidden = "<hidden>";

// It recognizes the fields by their keys, so it applies to every response of the API.
void redact(Json& response);

}  // namespace panal::access
