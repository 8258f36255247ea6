// JSON over several lines, as Go indents it.
#pragma once
#include "base/json.h"

namespace panal::cli {

std::string format_json_indented(const Json& value, std::string_view indent);
/// On one line, keys in order; `for_html`: with < > & as codes, as Go's encoder has it unless told otherwise.
std::string format_json_compact(const Json& value, bool escape_html);

}  // namespace panal::cli
