// Parses the `platform` query parameter of the inspect, history, save, load, push and remove endpoints.
#pragma once
#include <optional>
#include <string>

#include "base/result.h"
#include "image/index.h"

namespace panal {

struct HttpRequest;

// Both read OCI platform objects in JSON, and ignore the parameter in API versions before 1.`min_api_minor`.
// `key` is the name of the query parameter.
Result<std::vector<ImagePlatform>> read_platform_params(const HttpRequest& request, int min_api_minor,
                                                        const std::string& key);
// Rejects several values.
Result<std::optional<ImagePlatform>> read_platform_param(const HttpRequest& request, int min_api_minor);
// Reads the parameter of save and load, which API 1.48 added and API 1.52 allows several times.
Result<std::vector<ImagePlatform>> read_archive_platforms(const HttpRequest& request);

}  // namespace panal
