// What the handlers that remove images share with those that prune them.
#pragma once
#include "api/api.h"

namespace panal {

// Sorts as Docker does, by the fully qualified name: "docker/a:1" precedes "b:latest", which is
// docker.io/library/b.
std::vector<std::string> sort_by_full_name(std::vector<std::string> tags);
void append_removal(const ImageRemoval& removal, JsonArray& out);

}  // namespace panal
