// Implements `container ls`, and formats containers as list rows.
#pragma once
#include "cli/format/list.h"

namespace panal::cli {

JsonObject container_row(const Json& container, bool no_trunc);
Result<int> list_containers(Session& session);

// Encodes all --filter flags as the value of the "filters" query parameter. Returns an empty string if there
// are none.
std::string encode_filters(const Args& args);

}  // namespace panal::cli
