#include "cli/ui/registry_auth.h"

#include "base/text.h"
#include "client/credentials.h"

namespace panal::cli {

std::optional<CredentialRequest> find_credential_request(const HttpRequest& request) {
  constexpr std::string_view kPrefix = "/engine/distribution/", kSuffix = "/json";
  const std::string requested = url_decode(request.header("x-panal-login"));
  // Missing credentials are an error (`is_required`) only if the web UI has explicitly requested them.
  if (!requested.empty()) return CredentialRequest{requested, true};
  const std::string pulled = request.path == "/engine/images/create" ? request.param("fromImage") : "";
  if (!pulled.empty()) return CredentialRequest{pulled, false};
  // A registry query has the path /engine/distribution/IMAGE/json.
  std::string_view path = request.path;
  if (!path.starts_with(kPrefix) || !path.ends_with(kSuffix)) return std::nullopt;
  path.remove_prefix(kPrefix.size());
  path.remove_suffix(std::min(kSuffix.size(), path.size()));
  return CredentialRequest{std::string(path), false};
}

Result<client::Headers> registry_auth_headers(const CredentialRequest& credentials,
                                              const std::string& config_dir) {
  client::Headers found = client::auth_header_for_image(client::Config::load(config_dir), credentials.image);
  if (credentials.is_required && found.empty()) {
    const std::string registry = client::registry_for_image(credentials.image);
    const std::string registry_arg = registry == client::kDockerHub ? "" : " " + registry;
    return fail(Code::kInvalid,
                "no credentials are stored for " + credentials.image + ": run panal login" + registry_arg);
  }
  return found;
}

}  // namespace panal::cli
