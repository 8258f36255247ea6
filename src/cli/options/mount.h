// --mount, -v and --tmpfs of containers, --mount of services.
#pragma once
#include "base/json.h"

namespace panal::cli {

/// "type=bind,source=/x,target=/y,readonly" as the API's Mount.
Result<Json> parse_mount(const std::string& text);
/// Fields with commas between them; one with a comma inside stands in quotes.
Result<std::vector<std::string>> split_csv_fields(const std::string& text);
/// Resolves a source that begins with a dot against the working directory.
std::string resolve_relative_source(const std::string& source);

}  // namespace panal::cli
