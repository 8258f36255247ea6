// Adds the user's registry credentials to the web UI's requests. The UI server sends them directly to the
// daemon, so the browser never sees them.
#pragma once
#include <optional>
#include <string>

#include "client/config.h"
#include "io/stream.h"

namespace panal::cli {

// Identifies the image whose registry credentials a request needs.
struct CredentialRequest {
  std::string image;
  bool is_required = false;  // missing credentials are an error
};

// Pulls and registry queries always get credentials. For a service, the web UI requests them with the header
// `X-Panal-Login: IMAGE` (percent-encoded), the equivalent of --with-registry-auth.
std::optional<CredentialRequest> find_credential_request(const HttpRequest& request);

// Returns the X-Registry-Auth header from the current configuration in `config_dir`. It blocks, because it
// may run a credential helper.
Result<client::Headers> registry_auth_headers(const CredentialRequest& credentials,
                                              const std::string& config_dir);

}  // namespace panal::cli
