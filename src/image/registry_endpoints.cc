#include "image/registry_endpoints.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include "base/text.h"
#include "image/url.h"

namespace panal {

static constexpr const char* kDockerHubHost = "registry-1.docker.io";

std::string host_part(std::string_view domain) {
  if (domain.starts_with('['))
    return std::string(domain.substr(
        1, domain.find(']') == std::string_view::npos ? std::string_view::npos : domain.find(']') - 1));
  return std::string(domain.substr(0, domain.find(':')));
}

namespace {

struct IpNetwork {
  std::array<uint8_t, 16> bytes{};
  int family = AF_INET, prefix = 32;
};

// Parses an IPv4 or IPv6 CIDR. An address without a prefix length is a network of that one address.
std::optional<IpNetwork> parse_network(const std::string& text) {
  const size_t slash = text.find('/');
  IpNetwork n;
  const std::string address = text.substr(0, slash);
  if (::inet_pton(AF_INET, address.c_str(), n.bytes.data()) != 1) {
    if (::inet_pton(AF_INET6, address.c_str(), n.bytes.data()) != 1) return std::nullopt;
    n.family = AF_INET6;
    n.prefix = 128;
  }
  if (slash == std::string::npos) return n;
  const auto prefix = parse_int(text.substr(slash + 1));
  if (!prefix || *prefix < 0 || *prefix > n.prefix) return std::nullopt;
  n.prefix = static_cast<int>(*prefix);
  return n;
}

bool contains(const IpNetwork& outer, const IpNetwork& inner) {
  if (outer.family != inner.family) return false;
  for (int bit = 0; bit < outer.prefix; ++bit) {
    const int shift = 7 - bit % 8;
    if ((outer.bytes[static_cast<size_t>(bit / 8)] >> shift & 1) !=
        (inner.bytes[static_cast<size_t>(bit / 8)] >> shift & 1))
      return false;
  }
  return true;
}

// Returns whether the registry is on loopback or matches an insecure registry by name or by CIDR.
bool is_insecure(const RegistryOptions& options, const std::string& domain,
                 std::vector<std::string> addresses) {
  const std::string host = host_part(domain);
  if (parse_network(host)) addresses.push_back(host);
  if (host == "localhost") addresses.emplace_back("127.0.0.1");
  std::vector<std::string> networks = options.insecure_registries;
  networks.insert(networks.end(), {"127.0.0.0/8", "::1/128"});
  for (const auto& entry : networks) {
    if (entry == domain) return true;
    const auto network = entry.find('/') == std::string::npos ? std::nullopt : parse_network(entry);
    if (network && std::ranges::any_of(addresses, [&](const std::string& a) {
          const auto address = parse_network(a);
          return address && contains(*network, *address);
        }))
      return true;
  }
  return false;
}

// Adds the HTTPS endpoint. An insecure registry skips verification and also gets an HTTP fallback.
void add_https_and_http_endpoints(std::vector<RegistryEndpoint>& out, const RegistryOptions& options,
                                  const std::string& host, bool insecure) {
  out.push_back({"https://" + host, false, insecure, options.certs_dir + "/" + host});
  if (insecure) out.push_back({"http://" + host, false, false, options.certs_dir + "/" + host});
}

}  // namespace

Result<> check_registry_options(const RegistryOptions& options) {
  for (const auto& mirror : options.registry_mirrors) {
    const auto invalid = [&](const std::string& reason) {
      return fail(Code::kInvalid, "invalid mirror: " + reason);
    };
    const size_t scheme = mirror.find("://");
    if (!mirror.starts_with("http://") && !mirror.starts_with("https://"))
      return invalid("no scheme specified for \"" + mirror + "\": must use either 'https://' or 'http://'");
    if (mirror.find_first_of("?#") != std::string::npos)
      return invalid("query or fragment at end of the URI \"" + mirror + "\"");
    if (mirror.find('@') != std::string::npos)
      return invalid("username/password not allowed in URI \"" + mirror + "\"");
    if (mirror.size() <= scheme + 3 || mirror[scheme + 3] == '/')
      return invalid("no host in \"" + mirror + "\"");
  }
  for (const auto& entry : options.insecure_registries) {
    const bool network = entry.find('/') != std::string::npos;
    if (entry.find("://") != std::string::npos)
      return fail(Code::kInvalid, "insecure registry " + entry + " should not contain '://'");
    if (entry.empty() || (network && !parse_network(entry)))
      return fail(Code::kInvalid,
                  "insecure registry " + entry + " is not valid: must be HOST[:PORT] or a CIDR");
  }
  return {};
}

std::vector<RegistryEndpoint> registry_endpoints(const RegistryOptions& options, const std::string& domain,
                                                 const std::vector<std::string>& addresses,
                                                 bool with_mirrors) {
  std::vector<RegistryEndpoint> out;
  if (domain != "docker.io") {
    add_https_and_http_endpoints(out, options, domain, is_insecure(options, domain, addresses));
    return out;
  }
  // As in Docker, mirrors apply only to Docker Hub.
  if (with_mirrors)
    for (std::string url : options.registry_mirrors) {
      while (url.ends_with('/')) url.pop_back();
      const std::string host =
          url.substr(url.find("://") + 3, url.find('/', url.find("://") + 3) - url.find("://") - 3);
      out.push_back({url, true, is_insecure(options, host, {}), options.certs_dir + "/" + host});
    }
  out.push_back({std::string("https://") + kDockerHubHost, false, false, options.certs_dir + "/docker.io"});
  return out;
}

std::string registry_domain(std::string_view address) {
  if (const size_t scheme = address.find("://"); scheme != address.npos) address.remove_prefix(scheme + 3);
  address = address.substr(0, address.find('/'));
  return host_part(address) == "index.docker.io" ? "docker.io" : std::string(address);
}

}  // namespace panal
