// Who the user is at a registry. Names and passwords stay where Docker keeps them: with a helper program, or
// in config.json.
#pragma once
#include "client/config.h"

namespace panal::cli {

struct Credentials {
  std::string user, password, token;
  bool empty() const { return user.empty() && token.empty(); }
};

inline constexpr std::string_view kDockerHub = "https://index.docker.io/v1/";

/// The key under which a registry's credentials stand: that of an image's name, or of `login`.
std::string registry_for_image(std::string_view image);
std::string registry_key(std::string_view server);

Result<Credentials> load_credentials(const Config& config, const std::string& registry);
Result<> store_credentials(Config& config, const std::string& registry, const Credentials& credentials);
Result<> erase_credentials(Config& config, const std::string& registry);
/// Whether they would lie in config.json, readable.
bool is_stored_unencrypted(const Config& config, const std::string& registry);

/// The header for the engine: X-Registry-Auth.
/// Without a login where a helper program fails, which is told.
Headers auth_header_for_image(const Config& config, std::string_view image);
std::string encode_auth(const Credentials& credentials, const std::string& registry);
/// Everything known, by registries.
JsonObject load_all_credentials(const Config& config);
/// It, for builds: X-Registry-Config.
Headers auth_header_for_build(const Config& config);

}  // namespace panal::cli
