// Converts BuildKit status messages to the JSON that buildx prints for --progress=rawjson.
#pragma once
#include "base/json.h"
#include "buildkit.pb.h"

namespace panal::cli {

JsonObject status_to_json(const buildkit::Status& status);

}  // namespace panal::cli
