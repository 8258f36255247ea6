// Parses the errors, retry delays and tag lists that a registry sends, as the OCI distribution specification
// defines them.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal {

// Formats an {"errors": [...]} body as "code: message" lines. Returns "" for a body in another format.
std::string registry_error_text(std::string_view body);

// The reasons for the registry error codes that callers distinguish.
inline constexpr ErrorReason kManifestUnknown{"manifest unknown"};
inline constexpr ErrorReason kRepositoryUnknown{"name unknown"};
inline constexpr ErrorReason kRegistryDenied{"denied"};
inline constexpr ErrorReason kRegistryUnauthorized{"unauthorized"};

// Returns Docker's error for a failed response. `request_text` names the request, such as `Get
// "https://..."`.
Error registry_error(int status, std::string_view body, const std::string& request_text);

// Parses Retry-After (RFC 9110, section 10.2.3), which is a number of seconds or a date.
std::optional<std::chrono::seconds> parse_retry_after(std::string_view text, WallTime now);

// Parses the response of GET /v2/NAME/tags/list.
Result<std::vector<std::string>> parse_tags(std::string_view json);

}  // namespace panal
