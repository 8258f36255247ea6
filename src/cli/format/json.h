// Formats the values of templates and list rows as JSON, as Go's encoder does.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Formats JSON on one line with sorted map keys. `escape_html` escapes <, > and &, which is the default of
// Go's encoder.
std::string format_json_compact(const Json& value, bool escape_html);

}  // namespace panal::cli
