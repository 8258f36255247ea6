// Containers as a list's rows.
#pragma once
#include "cli/format/list.h"

namespace panal::cli {

JsonObject container_row(const Json& container, bool whole);
Result<int> list_containers(Session& s);

/// {"key": ["value"]} of all --filter flags, ready for a query; empty: none given.
std::string filters_of(const Args& args);

}  // namespace panal::cli
