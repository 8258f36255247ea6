// Provides the functions that --format templates can call in addition to Go's built-in ones.
#pragma once
#include "base/template/template.h"

namespace panal::cli {

// Returns the functions for data rows. With `escape_html`, `json` escapes <, > and & in objects, as the
// Docker CLI does for lists.
const TemplateFunctions& value_functions(bool escape_html);
// Returns the functions for table headers. Most of them leave the heading unchanged.
const TemplateFunctions& heading_functions();

}  // namespace panal::cli
