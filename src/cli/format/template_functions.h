// Provides the functions that --format templates can call in addition to Go's built-in ones.
#pragma once
#include "base/json.h"
#include "base/template/template.h"

namespace panal::cli {

// Formats JSON as Go's encoder does, on one line with sorted map keys. `escape_html` escapes <, > and &,
// which is Go's default.
std::string format_json_compact(const Json& value, bool escape_html);

// Returns the functions for data rows. With `escape_html`, `json` escapes <, > and & in objects, as the
// Docker CLI does for lists.
const TemplateFunctions& value_functions(bool escape_html);
// Returns the functions for table headers. Most of them leave the heading unchanged.
const TemplateFunctions& heading_functions();

}  // namespace panal::cli
