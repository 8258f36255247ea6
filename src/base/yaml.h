// Converts a single YAML 1.1 document to JSON, for files that may be in either format. Keys must be strings.
// Custom tags are rejected, and so are aliases, which can expand a small file to any size.
#pragma once
#include <string_view>

#include "base/json.h"

namespace panal {

Result<Json> parse_yaml(std::string_view text);

}  // namespace panal
