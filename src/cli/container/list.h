// Containers as a list's rows.
#pragma once
#include "cli/format/list.h"

namespace panal::cli {

JsonObject container_row(const Json& container, bool no_trunc);
Result<int> list_containers(Session& session);

/// {"key": ["value"]} of all --filter flags, ready for a query; empty: none given.
std::string encode_filters(const Args& args);

}  // namespace panal::cli
