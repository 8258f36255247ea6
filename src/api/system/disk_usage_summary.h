// Builds the sections of GET /system/df that API 1.52 added: the counts and sizes of each type of object.
#pragma once
#include "base/json.h"

namespace panal {

enum class DiskUsageDetail { kSummary, kVerbose };

// `lists` is the response of API 1.51, in which a type that the client did not request is null. A verbose
// response moves the lists into the new sections. Otherwise they stay where they are, as in Docker 29,
// because some SDKs request the newest API version but read only the lists.
JsonObject add_usage_summaries(JsonObject lists, DiskUsageDetail detail);

}  // namespace panal
