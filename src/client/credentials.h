// Loads and stores registry credentials, and encodes them for API requests. As in the Docker CLI, they are
// kept by a credential helper or in config.json. DOCKER_AUTH_CONFIG takes precedence over both.
#pragma once
#include "client/config.h"

namespace panal::client {

struct Credentials {
  std::string user, password, token;
  bool empty() const { return user.empty() && token.empty(); }
};

inline constexpr std::string_view kDockerHub = "https://index.docker.io/v1/";

// These return the key under which credentials are stored, for an image reference or for the argument of
// `login`.
std::string registry_for_image(std::string_view image);
std::string registry_key(std::string_view server);

// Returns empty credentials if none are stored for the registry.
Result<Credentials> load_credentials(const Config& config, const std::string& registry);
// These two also save config.json, even if a credential helper keeps the credentials.
Result<> store_credentials(Config& config, const std::string& registry, const Credentials& credentials);
Result<> erase_credentials(Config& config, const std::string& registry);
// Reports whether the registry's credentials go to config.json instead of a credential helper.
bool is_stored_unencrypted(const Config& config, const std::string& registry);

// Returns the X-Registry-Auth header for an image, or no header if there are no credentials. A failing
// credential helper causes only a warning.
Headers auth_header_for_image(const Config& config, std::string_view image);
// Returns all credentials, keyed by registry, for classic builds and for --use-api-socket.
JsonObject load_all_credentials(const Config& config);
// Returns the X-Registry-Config header, which carries all credentials.
Headers auth_header_for_build(const Config& config);

}  // namespace panal::client
