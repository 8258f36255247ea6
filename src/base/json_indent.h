// Formats JSON on several lines, as Go's json.MarshalIndent does.
#pragma once
#include "base/json.h"

namespace panal {

std::string format_json_indented(const Json& value, std::string_view indent);

}  // namespace panal
