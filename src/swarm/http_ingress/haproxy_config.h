// Renders routes as the configuration of HAProxy 2.6 or later. Every value from a label is escaped, so it
// cannot become syntax. The cost of routing a request grows only with the number of Traefik rules that have
// conditions. This code does no I/O.
#pragma once
#include <set>
#include <span>

#include "model/certificates.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// The names of the files in HaproxyOptions::directory.
constexpr const char* kHaproxyConfigFile = "haproxy.cfg";
constexpr const char* kHaproxyCertificateList = "certificates.list";
constexpr const char* kHaproxyLuaFile = "ingress.lua";
constexpr const char* kHaproxyCaFile = "trusted-cas.crt";
constexpr const char* kPrioritiesMap = "priorities.map";
constexpr const char* kSitesMap = "sites.map";
constexpr const char* kPathsMap = "paths.map";
constexpr const char* kZonesMap = "zones.map";
// Maps each host to the ACME account key's thumbprint, for its HTTP-01 challenge.
constexpr const char* kThumbprintsMap = "thumbprints.map";

// The host of the default certificate, which is the proxy's name on its networks.
constexpr const char* kDefaultCertificateHost = "panal-ingress";

// The names of the sections that listen on a further port start with this.
constexpr const char* kFurtherPortPrefix = "port-";

struct HaproxyOptions {
  std::string directory = {};  // as HAProxy sees it
  uint16_t http_port = 80, https_port = 443;
  bool listens_on_ipv6 = false;
  int max_connections = 4096;
  int threads = 0;                               // 0: one for each CPU
  std::vector<std::string> trusted_ranges = {};  // see IngressSettings
  std::vector<std::string> proxy_protocol_ranges = {};
  bool writes_access_log = false;
  int max_worker_reloads = 0;  // Old workers that have outlived more reloads are stopped. 0: no limit
  // The subsets of `trusted_ranges` that apply to the peers of each port. The default is all of them.
  std::map<uint16_t, std::vector<std::string>> trusted_ranges_by_port = {};
  // The only subnets from which each private port accepts connections.
  std::map<uint16_t, std::vector<std::string>> clients_by_port = {};
  // A handshake without a known name gets the certificate of kDefaultCertificateHost, once that exists.
  bool uses_default_certificate = false;
  // As in Traefik, these hosts respond with 421 on such a connection.
  std::set<std::string> hosts_with_tls_options = {};
  std::string trusted_cas = {};  // as PEM. Servers with RouteProtocol::kVerifiedHttps need them.
};

struct RouteServer {
  std::string name;  // unique in its route; only letters, digits, dots, dashes and underscores
  std::string address;
  uint16_t port = 0;
  RouteProtocol protocol = RouteProtocol::kHttp1;
  auto operator<=>(const RouteServer&) const = default;
};
using RouteServers = std::map<std::string, std::vector<RouteServer>>;  // by route ID

// Returns the contents of the configuration, its maps and the certificate list, by file name. Each route has
// one backend, which is named after its ID. The caller writes each PEM to its certificate_file_name().
//
// `servers` only adds `server` lines to kHaproxyConfigFile. Of `certificates`, only the thumbprints and the
// presence of the default one affect other files than kHaproxyCertificateList.
std::map<std::string, std::string> render_haproxy(std::span<const HttpRoute> routes,
                                                  const RouteServers& servers,
                                                  std::span<const ServedCertificate> certificates,
                                                  HaproxyOptions options);

// Returns what follows the name in a `server` line or an `add server` command.
std::string server_arguments(const RouteServer& server);
std::string certificate_file_name(const std::string& host);
// Returns the host's line in kHaproxyCertificateList, as `add ssl crt-list` takes it.
std::string certificate_list_entry(const std::string& host, const HaproxyOptions& options);

}  // namespace panal
