#include "swarm/http_ingress/haproxy_config.h"

#include <fmt/core.h>

#include <array>

#include "swarm/http_ingress/haproxy_backends.h"
#include "swarm/http_ingress/route_maps.h"
#include "swarm/http_ingress/values.h"

// The frontend sets these variables for each request:
// - txn.scheme is "http" or "https", as the client sees it.
// - txn.host is the Host header in lowercase, without its port. The name in the TLS handshake selects
//   only the certificate, and every restriction belongs to a backend, so another name gains nothing.
// - txn.client is the client's address behind trusted proxies. It is set only if there are any.
//   If the client is unknown, it is unset or is no address.
// - txn.route is the name of the backend.
// It also sets sess.peer to the peer's address as text. It does so once for each connection,
// because formatting an address is slow.
// Rules cost time even if they do not apply, so each group of them is rendered only if a route needs it.

namespace panal {

// The backend of the requests that have no route.
static constexpr const char* kUnroutedBackend = "unrouted";
// The client's address is found behind this many trusted proxies.
static constexpr int kMaxTrustedProxies = 4;

// Renders the `global` and `defaults` sections. The keep-alive timeout also bounds how long an old worker
// forwards requests after a reload. The other timeouts are long, because gRPC streams, server-sent events and
// WebSockets may be idle. TCP keepalives end the requests to a node that has died. `tune.maxrewrite` reserves
// buffer space for added headers, and `redispatch 1` lets each retry choose another server.
static std::string render_haproxy_globals(const HaproxyOptions& options) {
  std::string out = fmt::format("global\n  maxconn {}\n", options.max_connections);
  if (options.threads > 0) out += fmt::format("  nbthread {}\n", options.threads);
  if (options.max_worker_reloads > 0)
    out += fmt::format("  mworker-max-reloads {}\n", options.max_worker_reloads);
  return out + R"(  hard-stop-after 24h
  tune.maxrewrite 4096
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20
  ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256
  ssl-load-extra-files none

defaults
  mode http
  balance roundrobin
  option idle-close-on-response
  option redispatch 1
  option srvtcpka
  srvtcpka-idle 10s
  srvtcpka-intvl 5s
  srvtcpka-cnt 3
  retries 3
  timeout connect 2s
  timeout http-request 15s
  timeout http-keep-alive 15s
  timeout client 1h
  timeout server 1h
  timeout tunnel 24h
  timeout client-fin 30s
)";
}

// Both IP versions share a line, because HAProxy creates a TLS context for each line and certificate.
static std::string render_binds(const HaproxyOptions& options, const std::string& directory) {
  const auto addresses = [&options](uint16_t port) {
    return options.listens_on_ipv6 ? fmt::format("ipv4@:{0},ipv6@:{0} v6only", port)
                                   : fmt::format("ipv4@:{}", port);
  };
  return fmt::format("  bind {}\n  bind {} ssl strict-sni alpn h2,http/1.1 crt-list {}/{}\n",
                     addresses(options.http_port), addresses(options.https_port), directory,
                     kHaproxyCertificateList);
}

// CGI and its successors do not distinguish underscores from dashes in a header's name.
static constexpr std::string_view kDeleteForwardingHeaders =
    "http-request del-header '^(forwarded$|x[-_]forwarded[-_]|x[-_]real[-_]ip$)' -m reg";

// Replaces any forwarding headers of the client with the proxy's own. It applies if no proxy is trusted.
static std::string render_forwarding_headers() {
  return fmt::format(R"(  {}
  http-request add-header x-forwarded-for %[var(sess.peer)]
  http-request add-header x-real-ip %[var(sess.peer)]
  http-request add-header x-forwarded-proto %[var(txn.scheme)]
  http-request add-header x-forwarded-host %[req.fhdr(host)]
)",
                     kDeleteForwardingHeaders);
}

// A converter that reduces an entry of X-Forwarded-For to its address, without brackets and port, and any
// other text to an empty string. HAProxy's own conversion would ignore whatever follows an IPv4 address.
static constexpr std::string_view kAddressOfEntry =
    R"re(regsub("^(?:((?:(?:0|[1-9][0-9]*)[.]){3}(?:0|[1-9][0-9]*))(?::[0-9]+)?)re"
    R"re(|\[([0-9a-f]*:[0-9a-f:.]+)\](?::[0-9]+)?|([0-9a-f]*:[0-9a-f:.]+)|.*)$","\1\2\3",i))re";

// Sets txn.client by walking X-Forwarded-For from its end, for as long as the current address is in the
// trusted `ranges`. A rule for an entry that does not exist changes nothing. If the request was forwarded but
// its client is unknown, the variable holds no address, so that no allowlist takes the proxy for the client.
static std::string render_client_lookup(const std::vector<std::string>& ranges) {
  std::string out;
  for (const std::string& range : ranges)
    out += fmt::format("  acl via_proxy var(txn.client) -m ip {}\n", haproxy_word(range));
  out += fmt::format("  http-request set-var(txn.client) src\n  {} unless via_proxy\n",
                     kDeleteForwardingHeaders);
  for (int hop = 1; hop <= kMaxTrustedProxies; ++hop)
    out += fmt::format("  http-request set-var(txn.client) 'req.hdr(x-forwarded-for,-{}),{}' if via_proxy\n",
                       hop, kAddressOfEntry);
  out += fmt::format(
      "  http-request unset-var(txn.client) if via_proxy {{ req.hdr_cnt(x-forwarded-for) gt {} }}\n",
      kMaxTrustedProxies);
  for (const char* header : {"forwarded", "x-real-ip"})
    out += fmt::format(
        "  http-request unset-var(txn.client) if {{ req.fhdr_cnt({}) gt 0 }} "
        "{{ req.fhdr_cnt(x-forwarded-for) eq 0 }}\n",
        header);
  return out;
}

// Keeps the forwarding headers only of peers in the trusted `ranges`, adds the missing ones, and sets
// txn.client. Each proxy may have added a line of X-Forwarded-For, and those are joined.
static std::string render_trusted_forwarding_headers(const std::vector<std::string>& ranges) {
  std::string out = render_client_lookup(ranges) + "  http-request set-var(txn.chain) var(sess.peer)\n";
  for (int line = 1; line <= kMaxTrustedProxies; ++line)
    out += fmt::format(
        "  http-request set-var-fmt(txn.chain) '%[req.fhdr(x-forwarded-for,-{0})], %[var(txn.chain)]' "
        "if {{ req.fhdr_cnt(x-forwarded-for) ge {0} }}\n",
        line);
  return out +
         R"(  http-request set-var(txn.scheme) str(https) if { req.hdr(x-forwarded-proto,-1) -m str -i https }
  http-request set-header x-forwarded-for %[var(txn.chain)]
  http-request add-header x-real-ip %[var(txn.client)] if !{ req.fhdr(x-real-ip) -m found } { var(txn.client) -m ip 0.0.0.0/0 ::/0 }
  http-request add-header x-forwarded-proto %[var(txn.scheme)] unless { req.fhdr(x-forwarded-proto) -m found }
  http-request add-header x-forwarded-host %[req.fhdr(host)] unless { req.fhdr(x-forwarded-host) -m found }
)";
}

// Accepts the clients' connections, and sets txn.scheme and the forwarding headers.
static std::string render_entry(const HaproxyOptions& options, const std::string& directory) {
  return render_binds(options, directory) +
         "  tcp-request session set-var-fmt(sess.peer) %[src]\n"
         "  http-request set-var(txn.scheme) ssl_fc,iif(https,http)\n" +
         (options.trusted_ranges.empty() ? render_forwarding_headers()
                                         : render_trusted_forwarding_headers(options.trusted_ranges));
}

// Looks up "SCHEME:HOST" in the map of sites until one form matches: the Host header as it was sent, without
// its port and trailing dots, as a wildcard, and finally "*".
// A malformed host must not reach a wildcard, because the application might read it as a protected one.
static std::string render_site_lookup(const RouteMaps& maps, const std::string& directory) {
  const auto lookup = [&](std::string_view host) {
    return fmt::format("  http-request set-var(txn.route) var(txn.scheme),concat({}),map_str({}/{})", host,
                       directory, kSitesMap);
  };
  std::string out = "  acl routed var(txn.route) -m found\n";
  out += "  http-request set-var(txn.host) req.fhdr(host),lower\n";
  out += lookup(":,txn.host") + "\n";
  out += R"(  http-request set-var(txn.host) 'var(txn.host),regsub("[.]*(:[0-9]*)?$",)' unless routed)"
         "\n";
  out += lookup(":,txn.host") + " unless routed\n";
  if (maps.has_wildcard_hosts || maps.has_any_host)
    out +=
        R"(  http-request deny deny_status 400 unless routed || { var(txn.host) -m reg '^([a-z0-9_-][a-z0-9_.-]*|\[[0-9a-f:.]+\])$' })"
        "\n";
  if (maps.has_wildcard_hosts) {
    out += R"(  http-request set-var(txn.wildcard) 'var(txn.host),regsub("^[^.]+[.]",*.)' unless routed)"
           "\n";
    out += lookup(":,txn.wildcard") + " unless routed\n";
  }
  if (maps.has_any_host) out += lookup(":*") + " unless routed\n";
  return out;
}

// Responds to an ACME challenge with "TOKEN.THUMBPRINT", where the token is the last segment of the path.
// HTTP-01 (RFC 8555, section 8.3) comes before the routes, so that no redirect or password stops the CA.
static std::string render_acme_response(const std::string& directory) {
  return fmt::format(
      "  http-request return status 200 content-type text/plain lf-string '%[path,field(4,/)].%[{0}]' "
      "if {{ path_beg /.well-known/acme-challenge/ }} {{ {0} -m found }} "
      "{{ path_reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]{{1,128}}$' }}\n",
      fmt::format("var(txn.host),map_str({}/{})", directory, kThumbprintsMap));
}

// Renders the second lookup, by "SITE/PATH?", for the sites whose host lookup yields "@SITE" instead of a
// route. The proxy routes by the path as it was sent, and forwards it unchanged. Browsers resolve dot
// segments themselves, so a request that has one in any encoding is rejected: the application might resolve
// it to another route's path.
static std::string render_path_lookup(const std::string& directory) {
  return fmt::format(R"(  acl by_path var(txn.site) -m found
  acl ambiguous path -m sub %00 '#'
  acl ambiguous var(txn.decoded) -m reg '\x00|[/\x5c][.][.]?([/\x5c;?#[:space:]]|$)'
  http-request set-var(txn.site) var(txn.route),bytes(1) if {{ var(txn.route) -m beg @ }}
  http-request set-var(txn.path) path if by_path
  http-request set-var(txn.decoded) path,url_dec if by_path
  http-request set-var(txn.decoded) var(txn.decoded),url_dec if by_path
  http-request deny deny_status 400 if by_path ambiguous || by_path !{{ var(txn.decoded) -m found }} || by_path !{{ url -m beg -i / http:// https:// }}
  http-request set-var(txn.route) var(txn.site),concat(,txn.path,?),map_beg({}/{},{}) if by_path
)",
                     directory, kPathsMap, kUnroutedBackend);
}

// Renders the rules that reject a request if an application could read its path as one in another zone, and
// so bypass a password or an allowlist. RouteMaps::zones defines zones. On a site with a protected route, the
// path lookup yields "ROUTE:ZONE". The rules compare that zone with the one of the most lenient reading of
// the path: decoded twice, with backslashes as slashes, in lowercase, and without parameters, white space and
// repeated slashes. They also reject a parameter with an encoded slash, which has no single such reading, and
// delete X-Original-URL and X-Rewrite-URL, from which some frameworks take the path.
static std::string render_zone_check(const std::string& directory) {
  return fmt::format(R"(  acl has_zones var(txn.zone) -m found
  http-request set-var(txn.zone) var(txn.route),field(2,:) if {{ var(txn.route) -m sub : }}
  http-request set-var(txn.route) var(txn.route),field(1,:) if has_zones
  http-request set-var(txn.lenient) 'var(txn.decoded),regsub("\x5c",/,g),regsub("[;#][^/]*|[[:space:][:cntrl:]]",,g),regsub(//+,/,g),lower' if has_zones
  http-request deny deny_status 400 if has_zones !{{ var(txn.site),concat(,txn.lenient,?),map_beg({}/{},0),strcmp(txn.zone) eq 0 }}
  http-request deny deny_status 400 if has_zones {{ path -m reg -i '(;|%3b)[^/]*(%2f|%5c|%25|\x5c)' }}
  http-request del-header '^x[-_](original|rewrite)[-_]url$' -m reg if has_zones
)",
                     directory, kZonesMap);
}

static std::string render_map(const std::map<std::string, std::string>& entries) {
  std::string out;
  for (const auto& [key, value] : entries) out.append(key).append(" ").append(value).append("\n");
  return out;
}

// Returns true if the host is valid and in its canonical form, so that it needs no escaping.
static bool is_plain_host(const std::string& host) { return parse_route_host(host) == host; }

// The "*" of a wildcard becomes a plus sign, which no DNS name has.
std::string certificate_file_name(const std::string& host) {
  return (host.starts_with('*') ? "+" + host.substr(1) : host) + ".pem";
}

std::string certificate_list_entry(const std::string& host, const HaproxyOptions& options) {
  return options.directory + "/" + certificate_file_name(host) + " " + host;
}

std::map<std::string, std::string> render_haproxy(std::span<const HttpRoute> routes,
                                                  const RouteServers& servers,
                                                  std::span<const ServedCertificate> certificates,
                                                  const HaproxyOptions& options) {
  std::string certificate_list;
  std::map<std::string, std::string> thumbprints;
  for (const ServedCertificate& certificate : certificates) {
    // The host and the thumbprint are written without escaping, so any unexpected character excludes them.
    if (!is_plain_host(certificate.host)) continue;
    certificate_list += certificate_list_entry(certificate.host, options) + "\n";
    if (!certificate.acme_thumbprint.empty() && is_alphanumeric_or(certificate.acme_thumbprint, "-_"))
      thumbprints[certificate.host] = certificate.acme_thumbprint;
  }

  const RouteMaps maps = build_route_maps(routes);
  const std::string directory = haproxy_word(options.directory);
  std::string config = render_haproxy_globals(options) + "\nfrontend ingress\n";
  config += render_entry(options, directory);
  config += render_site_lookup(maps, directory);
  if (!thumbprints.empty()) config += render_acme_response(directory);
  if (!maps.paths.empty()) config += render_path_lookup(directory);
  if (!maps.zones.empty()) config += render_zone_check(directory);
  config += fmt::format("  use_backend %[var(txn.route)]\n  default_backend {}\n", kUnroutedBackend);
  config += fmt::format("\nbackend {}\n  http-request deny deny_status 404\n", kUnroutedBackend);
  if (maps.has_https_redirect) {
    const std::array redirect = {HttpRoute{.id = kHttpsRedirectBackend, .plain_http = PlainHttp::kRedirect}};
    config += render_haproxy_backends(redirect, {}, options);
  }
  config += render_haproxy_backends(routes, servers, options);

  return {{kHaproxyConfigFile, std::move(config)}, {kHaproxyCertificateList, std::move(certificate_list)},
          {kSitesMap, render_map(maps.sites)},     {kPathsMap, render_map(maps.paths)},
          {kZonesMap, render_map(maps.zones)},     {kThumbprintsMap, render_map(thumbprints)}};
}

}  // namespace panal
