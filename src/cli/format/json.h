// Formats JSON as Go's encoder does, either indented or on one line.
#pragma once
#include "base/json.h"

namespace panal::cli {

std::string format_json_indented(const Json& value, std::string_view indent);
// Formats JSON on one line with sorted map keys. `escape_html` escapes <, > and &, which is the default of
// Go's encoder.
std::string format_json_compact(const Json& value, bool escape_html);

}  // namespace panal::cli
