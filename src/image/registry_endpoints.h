// Selects the URLs at which a registry is contacted: its mirrors, HTTPS, and HTTP for an insecure registry.
// The rules and the settings are those of dockerd.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

// The dockerd settings of the same names.
struct RegistryOptions {
  std::vector<std::string> registry_mirrors, insecure_registries;  // URLs, and HOST[:PORT] or CIDR
  int max_concurrent_downloads = 3, max_concurrent_uploads = 5, max_download_attempts = 5;
  std::string certs_dir = "/etc/docker/certs.d";
};
// Rejects invalid mirrors and insecure registries with dockerd's messages.
Result<> check_registry_options(const RegistryOptions& options);

struct RegistryEndpoint {
  std::string url;  // "https://host:port", without a trailing slash
  bool mirror = false, skip_verify = false;
  std::string certs_dir;
};
// Returns the endpoints to try for `domain`, in order. `addresses` are the IP addresses of its host, which
// are matched against insecure CIDRs, and may be empty.
std::vector<RegistryEndpoint> registry_endpoints(const RegistryOptions& options, const std::string& domain,
                                                 const std::vector<std::string>& addresses,
                                                 bool with_mirrors);
// Returns the host of "host:port", without the brackets of an IPv6 address.
std::string host_part(std::string_view domain);
// Returns the domain of the registry that a credential's address selects. The address may be a URL, of which
// only the host and the port count. Docker Hub's "https://index.docker.io/v1/" becomes "docker.io".
std::string registry_domain(std::string_view address);

}  // namespace panal
