// The user's login at a registry, for what the page asks of the engine. It goes from this program to the
// engine: the browser never has it.
#pragma once
#include <optional>
#include <string>

#include "client/config.h"
#include "io/stream.h"

namespace panal::cli {

/// For whose registry a request wants the login.
struct CredentialRequest {
  std::string image;
  bool is_required = false;  // by the user, who must hear that there is none
};

/// Clients log in whenever the engine asks a registry about an image. For a service the page says so, as
/// `--with-registry-auth` does: `X-Panal-Login: IMAGE`, percent-encoded.
std::optional<CredentialRequest> find_credential_request(const HttpRequest& request);

/// X-Registry-Auth, from what `panal login` has stored by now in the user's `settings` folder. Runs programs.
Result<Headers> registry_auth_headers(const CredentialRequest& credentials, const std::string& config_dir);

}  // namespace panal::cli
