// What a builder tells, as JSON with buildx's names: --progress=rawjson.
#pragma once
#include "base/json.h"
#include "kit.pb.h"

namespace panal::cli {

JsonObject status_to_json(const kit::Status& status);

}  // namespace panal::cli
