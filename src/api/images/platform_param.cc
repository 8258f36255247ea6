#include "api/images/platform_param.h"

#include "api/api.h"
#include "base/json.h"

namespace panal {

// Parses an OCI platform object, such as {"os":"linux","architecture":"arm64"}.
static Result<ImagePlatform> decode_platform(const std::string& text) {
  const auto json = parse_json(text);
  if (!json) return fail(wrap("failed to parse platform", json.error()));
  // A list that holds one platform is accepted, too.
  const Json& object = json->is_array() && json->get_array().size() == 1 ? json->get_array()[0] : *json;
  if (!object.is_object()) return fail(Code::kInvalid, "failed to parse platform: " + text.substr(0, 256));
  const auto field = [&](const char* key) {
    const Json* value = find_field(object.get_object(), key);
    return value ? str(*value) : std::string();
  };
  const std::string os = field("os"), architecture = field("architecture"), variant = field("variant");
  if (os.empty() && architecture.empty() && !(variant + field("os.version")).empty())
    return fail(Code::kInvalid, "optional platform fields provided, but OS and Architecture are missing");
  if (os.empty() || architecture.empty())
    return fail(Code::kInvalid, "both OS and Architecture must be provided");
  return parse_platform(os + "/" + architecture + (variant.empty() ? "" : "/" + variant));
}

static std::unexpected<Error> multiple_platforms_error() {
  return fail(Code::kInvalid, "multiple platform parameters not supported");
}

Result<std::vector<ImagePlatform>> read_platform_params(const HttpRequest& request, int min_api_minor,
                                                        const std::string& key) {
  static constexpr size_t kMaxPlatforms = 64;
  std::vector<ImagePlatform> out;
  if (api_minor_version(request) < min_api_minor) return out;
  for (const std::string& value : query_values(request, key)) {
    if (value.empty()) continue;
    if (out.size() == kMaxPlatforms) return fail(Code::kInvalid, "too many platforms in one request");
    TRY(out.emplace_back(), decode_platform(value));
  }
  return out;
}

Result<std::optional<ImagePlatform>> read_platform_param(const HttpRequest& request, int min_api_minor) {
  TRY(const auto platforms, read_platform_params(request, min_api_minor, "platform"));
  if (platforms.size() > 1) return multiple_platforms_error();
  return platforms.empty() ? std::nullopt : std::optional(platforms[0]);
}

Result<std::vector<ImagePlatform>> read_archive_platforms(const HttpRequest& request) {
  TRY(auto platforms, read_platform_params(request, 48, "platform"));
  if (platforms.size() > 1 && api_minor_version(request) < 52) return multiple_platforms_error();
  return platforms;
}

}  // namespace panal
