// Builds the sections of GET /system/df that API 1.52 added: the counts and sizes of each type of object.
#pragma once
#include "base/json.h"

namespace panal {

// Where the response lists the objects themselves.
enum class DiskUsageItems { kOmitted, kInSections, kAtTopLevel };

// Returns the response with a summary section for each type. `lists` is the response of API 1.51, in which a
// type that the client did not request is null.
JsonObject add_usage_summaries(JsonObject lists, DiskUsageItems placement);

}  // namespace panal
