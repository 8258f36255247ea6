// Parses the `platform` query parameter of the inspect, history, save, load, push and remove endpoints. As in
// Docker's classic image store, each local image has exactly one platform.
#pragma once
#include <optional>
#include <string>

#include "base/result.h"
#include "image/index.h"

namespace panal {

struct HttpRequest;

// Reads an OCI platform object in JSON. The parameter is ignored in API versions before 1.`min_api_minor`.
Result<std::optional<ImagePlatform>> read_platform_param(const HttpRequest& request, int min_api_minor,
                                                         const std::string& key = "platform");

}  // namespace panal
