#include "api/api.h"

#include "access/redaction.h"
#include "base/text.h"

namespace panal {

std::string error_json(std::string_view message) { return dump(JsonObject{{"message", message}}) + "\n"; }

std::string uname_architecture(const std::string& architecture) {
  if (architecture == "amd64") return "x86_64";
  return architecture == "arm64" ? "aarch64" : architecture;
}

Task<Result<>> Call::reply(int status, std::string body, std::string content_type) {
  if (redacts && !body.empty() && content_type == "application/json") {
    Json json = parse_written_json(body);
    access::redact(json);
    body = dump(json);
  }
  co_await http.reply(status, std::move(body), std::move(content_type));
  co_return Result<>{};
}

std::shared_ptr<CancelToken> Call::cancel_on_disconnect() {
  auto cancel = std::make_shared<CancelToken>();
  http.on_close([cancel] { cancel->cancel(); });
  return cancel;
}

// Converts "1.43" to 1043. Returns 0 if the text is not a version.
static int parse_api_version(const std::string& text) {
  const auto parts = split(text, '.');
  if (parts.size() != 2) return 0;
  const auto major = parse_int(parts[0]), minor = parse_int(parts[1]);
  return major && minor && *minor < 1000 ? static_cast<int>(*major * 1000 + *minor) : 0;
}

int api_minor_version(const HttpRequest& request) {
  return parse_api_version(request.api_version.empty() ? kDefaultApiVersion : request.api_version) % 1000;
}

Result<> check_api_version(const std::string& requested) {
  if (requested.empty()) return {};
  const int version = parse_api_version(requested);
  if (version < parse_api_version(kMinApiVersion))
    return fail(Code::kInvalid, "client version " + requested +
                                    " is too old. Minimum supported API version is " + kMinApiVersion +
                                    ", please upgrade your client to a newer version");
  if (version > parse_api_version(kMaxApiVersion))
    return fail(Code::kInvalid, "client version " + requested +
                                    " is too new. Maximum supported API version is " + kMaxApiVersion);
  return {};
}

}  // namespace panal
