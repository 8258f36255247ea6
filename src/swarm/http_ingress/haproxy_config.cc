#include "swarm/http_ingress/haproxy_config.h"

#include <fmt/core.h>

#include <array>

#include "base/text.h"
#include "swarm/http_ingress/haproxy_backends.h"
#include "swarm/http_ingress/haproxy_lua.h"
#include "swarm/http_ingress/haproxy_routing.h"
#include "swarm/http_ingress/haproxy_text.h"
#include "swarm/http_ingress/route_limits.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/values.h"

// The frontend sets these variables for each request:
// - txn.scheme is "http" or "https", as the client sees it.
// - txn.host is the Host header in lowercase, without its port. The name in the TLS handshake selects
//   only the certificate, and every restriction belongs to a backend, so another name gains nothing.
// - txn.client is the client's address behind trusted proxies. It is set only if there are any.
//   If the client is unknown, it is unset or is no address.
// - txn.has_port is set if a trusted proxy has sent X-Forwarded-Port.
// - txn.route is the name of the backend.
// It also sets sess.peer to the peer's address as text. It does so once for each connection,
// because formatting an address is slow.
// Rules cost time even if they do not apply, so each group of them is rendered only if a route needs it.

namespace panal {

// The client's address is found behind this many trusted proxies.
static constexpr int kMaxTrustedProxies = 4;

// HAProxy sends header names in lowercase, but some small servers know them only in these forms.
static constexpr std::string_view kCapitalizedHeaders =
    "Accept Accept-Encoding Accept-Language Authorization Cache-Control Connection Content-Disposition "
    "Content-Encoding Content-Length Content-Range Content-Type Cookie Depth Destination Expect Host "
    "If-Match "
    "If-Modified-Since If-None-Match If-Range If-Unmodified-Since Origin Overwrite Range Referer "
    "Remote-Email "
    "Remote-Groups Remote-Name Remote-User Sec-WebSocket-Extensions Sec-WebSocket-Key Sec-WebSocket-Protocol "
    "Sec-WebSocket-Version Transfer-Encoding Upgrade User-Agent X-Api-Key X-Forwarded-For X-Forwarded-Host "
    "X-Forwarded-Method X-Forwarded-Port X-Forwarded-Prefix X-Forwarded-Proto X-Forwarded-Uri X-Real-Ip "
    "X-Requested-With";

// Renders the `global` and `defaults` sections. The keep-alive timeout also bounds how long an old worker
// forwards requests after a reload. The other timeouts are long, because gRPC streams, server-sent events and
// WebSockets may be idle. TCP keepalives end the requests to a node that has died, and those of a client
// that has vanished. A buffer holds 32 KiB of headers, and `tune.maxrewrite` reserves space in it for added
// ones. HTTP/2 uploads at most one window in each round trip. `redispatch 1` lets each retry choose another
// server.
static std::string render_haproxy_globals(const HaproxyOptions& options, bool uses_lua) {
  std::string out = fmt::format("global\n  maxconn {}\n", options.max_connections);
  if (options.threads > 0) out += fmt::format("  nbthread {}\n", options.threads);
  if (options.max_worker_reloads > 0)
    out += fmt::format("  mworker-max-reloads {}\n", options.max_worker_reloads);
  if (uses_lua)
    out += fmt::format("  lua-load-per-thread {}/{}\n", haproxy_word(options.directory), kHaproxyLuaFile);
  if (!options.trusted_cas.empty()) out += fmt::format("  ca-base {}\n", haproxy_word(options.directory));
  out += fmt::format("  hard-stop-after 24h\n  tune.bufsize {}\n  tune.maxrewrite {}\n", kProxyBufferBytes,
                     kProxyRewriteBytes);
  for (const std::string& name : split(kCapitalizedHeaders, ' '))
    out += fmt::format("  h1-case-adjust {} {}\n", lower(name), name);
  return out + R"(  tune.http.maxhdr 200
  tune.h2.initial-window-size 4194304
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20
  ssl-default-bind-ciphersuites TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256
  ssl-load-extra-files none

defaults
  mode http
  balance roundrobin
  option abortonclose
  option h1-case-adjust-bogus-server
  option idle-close-on-response
  option redispatch 1
  option clitcpka
  clitcpka-idle 60s
  clitcpka-intvl 15s
  clitcpka-cnt 4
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
static std::string bind_addresses(const HaproxyOptions& options, uint16_t port) {
  return options.listens_on_ipv6 ? fmt::format("ipv4@:{0},ipv6@:{0} v6only", port)
                                 : fmt::format("ipv4@:{}", port);
}

static std::string render_client_filter(const HaproxyOptions& options,
                                        std::initializer_list<uint16_t> ports) {
  HaproxyLines lines;
  for (const uint16_t port : ports) {
    if (!options.clients_by_port.contains(port)) continue;
    lines.add(fmt::format("acl client_of_{} always_false", port));
    for (const std::string& subnet : options.clients_by_port.at(port))
      lines.add(fmt::format("acl client_of_{} src -m ip {}", port, haproxy_word(subnet)));
    lines.add(fmt::format("tcp-request connection reject if {{ dst_port {0} }} !client_of_{0}", port));
  }
  return lines.text();
}

static std::string render_balancer_acl(const HaproxyOptions& options) {
  HaproxyLines lines;
  for (const std::string& range : options.proxy_protocol_ranges)
    lines.add("acl via_balancer src -m ip " + haproxy_word(range));
  return lines.text();
}

// A subnet of load balancers may also contain clients, which send no PROXY protocol header.
static bool needs_relay(const HaproxyOptions& options) {
  return std::ranges::any_of(options.proxy_protocol_ranges, [](const std::string& range) {
    return !range.ends_with(range.contains(':') ? "/128" : "/32");
  });
}

// A listener can only require the header. The relay therefore adds one to each connection, unless a balancer
// has sent it. The two patterns start a header of version 1 and 2. Each connection counts twice towards the
// global limit.
static std::string render_relay(const HaproxyOptions& options) {
  return fmt::format(R"(
listen relay
  mode tcp
  no option idle-close-on-response
  maxconn {}
  bind {}
  bind {}
{}  acl to_https dst_port {}
  acl has_header req.payload(0,6) -m bin 50524f585920 0d0a0d0a000d
  tcp-request inspect-delay 15s
  tcp-request content accept if !via_balancer || {{ req.len ge 6 }}
  use-server https-as-sent if via_balancer has_header to_https
  use-server http-as-sent if via_balancer has_header
  use-server https if to_https
  server https-as-sent abns@https weight 0
  server http-as-sent abns@http weight 0
  server https abns@https send-proxy-v2 weight 0
  server http abns@http send-proxy-v2
)",
                     options.max_connections / 2, bind_addresses(options, options.http_port),
                     bind_addresses(options, options.https_port),
                     render_client_filter(options, {80, 443}) + render_balancer_acl(options),
                     options.https_port);
}

static std::string certificate_list_option(const HaproxyOptions& options) {
  return fmt::format("crt-list {}/{}", haproxy_word(options.directory), kHaproxyCertificateList);
}

// Without strict-sni, HAProxy serves the first certificate of the list for an unknown name.
static std::string tls_bind_options(const HaproxyOptions& options) {
  return fmt::format("ssl {}alpn h2,http/1.1 {}", options.uses_default_certificate ? "" : "strict-sni ",
                     certificate_list_option(options));
}

// Traefik serves a host with named TLS options only after a handshake with those options.
static std::string render_handshake_check(const HaproxyOptions& options) {
  if (!options.uses_default_certificate || options.hosts_with_tls_options.empty()) return "";
  HaproxyLines lines;
  for (const std::string& host : options.hosts_with_tls_options)
    lines.add("acl has_tls_options var(txn.host) " +
              (host.starts_with('*')
                   ? "-m reg " + haproxy_word("^[^.]+" + regex_literal(host.substr(1)) + "$")
                   : "-m str -- " + haproxy_word(host)));
  lines.add(fmt::format("http-request deny deny_status 421 if {{ ssl_f_s_dn(CN) -m str {} }} has_tls_options",
                        kDefaultCertificateHost));
  return lines.text();
}

static std::string render_binds(const HaproxyOptions& options) {
  const std::string tls = tls_bind_options(options);
  if (needs_relay(options))
    return fmt::format("  bind abns@http accept-proxy\n  bind abns@https accept-proxy {}\n", tls);
  std::string binds = fmt::format("  bind {}\n  bind {} {}\n", bind_addresses(options, options.http_port),
                                  bind_addresses(options, options.https_port), tls);
  binds += render_client_filter(options, {80, 443});
  if (options.proxy_protocol_ranges.empty()) return binds;
  return binds + render_balancer_acl(options) +
         "  tcp-request connection expect-proxy layer4 if via_balancer\n";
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
  http-request add-header x-forwarded-port %[ssl_fc,iif(443,80)]
)",
                     kDeleteForwardingHeaders);
}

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

static constexpr const char* kUseForwardedScheme =
    "  http-request set-var(txn.scheme) str(https) if { req.hdr(x-forwarded-proto,-1) -m str -i https wss "
    "}\n";

// Keeps the forwarding headers only of peers in the trusted `ranges`, adds the missing ones, and sets
// txn.client. Each proxy may have added a line of X-Forwarded-For, and those are joined.
static std::string render_trusted_forwarding_headers(const std::vector<std::string>& ranges) {
  std::string out = render_client_lookup(ranges) + "  http-request set-var(txn.chain) var(sess.peer)\n";
  for (int line = 1; line <= kMaxTrustedProxies; ++line)
    out += fmt::format(
        "  http-request set-var-fmt(txn.chain) '%[req.fhdr(x-forwarded-for,-{0})], %[var(txn.chain)]' "
        "if {{ req.fhdr_cnt(x-forwarded-for) ge {0} }}\n",
        line);
  return out + kUseForwardedScheme +
         R"(  http-request set-header x-forwarded-for %[var(txn.chain)]
  http-request set-var(txn.has_real_ip) req.fhdr(x-real-ip)
  http-request add-header x-real-ip %[var(txn.client)] if !{ var(txn.has_real_ip) -m found } { var(txn.client) -m ip 0.0.0.0/0 ::/0 }
  http-request add-header x-forwarded-proto %[var(txn.scheme)] unless { req.fhdr(x-forwarded-proto) -m found }
  http-request add-header x-forwarded-host %[req.fhdr(host)] unless { req.fhdr(x-forwarded-host) -m found }
  http-request set-var(txn.has_port) req.fhdr(x-forwarded-port)
  http-request add-header x-forwarded-port 80 unless { var(txn.has_port) -m found }
  http-request set-header x-forwarded-port 443 if { var(txn.scheme) -m str https } !{ var(txn.has_port) -m found }
)";
}

// Removes the forwarding headers of a peer that is trusted only on another port.
static std::string render_port_trust(const HaproxyOptions& options, uint16_t entry_port) {
  HaproxyLines lines;
  for (const std::string scheme : {"http", "https"}) {
    const uint16_t web_port = scheme == "http" ? 80 : 443;
    const auto found = options.trusted_ranges_by_port.find(entry_port == 0 ? web_port : entry_port);
    if (found == options.trusted_ranges_by_port.end() || found->second == options.trusted_ranges) continue;
    const std::vector<std::string>& ranges = found->second;
    for (const std::string& range : ranges)
      lines.add(fmt::format("acl trusted_for_{} src -m ip {}", scheme, haproxy_word(range)));
    lines.add(fmt::format("{} if {{ var(txn.scheme) -m str {} }}{}", kDeleteForwardingHeaders, scheme,
                          ranges.empty() ? "" : " !trusted_for_" + scheme));
  }
  return lines.text();
}

// The line starts like the Common Log Format. HAProxy escapes the text of the request.
static std::string render_access_log(const HaproxyOptions& options) {
  if (!options.writes_access_log) return "";
  return fmt::format(R"(  log stdout len 4096 format raw daemon info
  option dontlognull
  log-format '%[{}] - - [%trg] %{{+Q,+E}}r %ST %B %{{+Q}}[var(txn.host),json(utf8s)] %s %Ta'
)",
                     options.trusted_ranges.empty() ? "var(sess.peer)" : "var(txn.client)");
}

// Sets txn.scheme and the forwarding headers.
static std::string render_entry(const HaproxyOptions& options, uint16_t entry_port) {
  return render_access_log(options) +
         "  tcp-request session set-var-fmt(sess.peer) %[src]\n"
         "  http-request set-var(txn.scheme) ssl_fc,iif(https,http)\n" +
         (options.trusted_ranges.empty() ? render_forwarding_headers()
                                         : render_port_trust(options, entry_port) +
                                               render_trusted_forwarding_headers(options.trusted_ranges));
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

static std::string render_map(const std::map<std::string, std::string>& entries) {
  std::string out;
  for (const auto& [key, value] : entries) out.append(key).append(" ").append(value).append("\n");
  return out;
}

namespace {

// Renders the sections that accept connections, and collects their maps.
class FrontendWriter {
 public:
  FrontendWriter(const HaproxyOptions& options, bool answers_acme)
      : options_(options), answers_acme_(answers_acme) {}

  // All `routes` have this entry port.
  std::string write(uint16_t port, std::span<const HttpRoute> routes) {
    if (port == 0)
      return (needs_relay(options_) ? render_relay(options_) : "") + "\nfrontend ingress\n" +
             render_binds(options_) + routing(port, routes);
    if (std::ranges::none_of(routes, &HttpRoute::is_tcp))
      return further_binds(port, routes) + routing(port, routes);
    return tcp_frontend(port, routes);
  }

  std::map<std::string, std::string> files;
  bool has_https_redirect = false;

 private:
  // The working routes of a port are all plain, all pass TLS through, or all terminate it.
  std::string tcp_frontend(uint16_t port, std::span<const HttpRoute> routes) const {
    const HttpRoute* working = nullptr;
    std::string by_name, fallback, exclusions;
    for (const HttpRoute& route : routes) {
      if (!route.is_tcp || !route.error.empty() || !route.balanced_by.empty()) continue;
      working = &route;
      for (const RouteCondition& excluded : route.matches.front().conditions)
        exclusions += "  acl excluded req.ssl_sni -m reg -i -- " + haproxy_word(excluded.value) + "\n";
      const std::string use = "  use_backend " + haproxy_word(route.id);
      if (const std::string& host = route.matches.front().host; host.empty())
        fallback += use + (exclusions.empty() ? "\n" : " unless excluded\n");
      else
        by_name +=
            fmt::format("{} if {{ {} -i -- {} }}\n", use,
                        route.tls == RouteTls::kOff ? "req.ssl_sni" : "ssl_fc_sni", haproxy_word(host));
    }
    if (!working) return "";
    const bool terminates_tls = working->tls != RouteTls::kOff;
    std::string out =
        tcp_listener(port, terminates_tls ? "ssl strict-sni " + certificate_list_option(options_) : "");
    if (working->serves_https && !terminates_tls)
      out +=
          "  tcp-request inspect-delay 15s\n  tcp-request content reject unless { req.ssl_hello_type 1 }\n";
    return out + "  timeout client-fin 1h\n" + exclusions + by_name + fallback;
  }

  std::string bind_port(uint16_t port, const std::string& tls) const {
    return fmt::format("  bind {} {}\n", bind_addresses(options_, port), tls) +
           render_client_filter(options_, {port});
  }

  // Idle connections to one port must leave room for the others.
  std::string tcp_listener(uint16_t port, const std::string& tls = "") const {
    return fmt::format("\nlisten {}{}-tcp\n  mode tcp\n  no option idle-close-on-response\n  maxconn {}\n{}",
                       kFurtherPortPrefix, port, options_.max_connections / 4, bind_port(port, tls));
  }

  // Traefik accepts HTTP and HTTPS on the same port. A TLS handshake starts with the byte 0x16.
  std::string further_binds(uint16_t port, std::span<const HttpRoute> routes) const {
    const std::string header = fmt::format("\nfrontend {}{}\n", kFurtherPortPrefix, port);
    const auto secure = std::ranges::count_if(routes, &HttpRoute::serves_https);
    if (secure == 0 || secure == std::ssize(routes))
      return header + bind_port(port, secure == 0 ? "" : tls_bind_options(options_));
    return tcp_listener(port) + fmt::format(R"(  tcp-request inspect-delay 15s
  tcp-request content accept if {{ req.len gt 0 }}
  use-server https if {{ req.payload(0,1) -m bin 16 }}
  server https abns@https{0} send-proxy-v2 weight 0
  server http abns@http{0} send-proxy-v2
{1}  bind abns@http{0} accept-proxy
  bind abns@https{0} accept-proxy {2}
)",
                                            port, header, tls_bind_options(options_));
  }

  std::string routing(uint16_t port, std::span<const HttpRoute> routes) {
    const RouteMaps maps = build_route_maps(routes);
    const RouteRules rules = build_route_rules(routes);
    has_https_redirect |= maps.has_https_redirect || rules.has_https_redirect;
    const std::string prefix = port == 0 ? "" : std::to_string(port) + "-";
    files.insert({{prefix + kSitesMap, render_map(maps.sites)},
                  {prefix + kPathsMap, render_map(maps.paths)},
                  {prefix + kZonesMap, render_map(maps.zones)},
                  {prefix + kPrioritiesMap, render_map(rules.priorities)}});

    const std::string directory = haproxy_word(options_.directory);
    std::string lookup = render_site_lookup(maps, rules, directory + "/" + prefix) +
                         render_handshake_check(options_) +
                         (answers_acme_ ? render_acme_response(directory) : "") +
                         render_path_routing(maps, rules, directory + "/" + prefix);
    // On a further port, the connection selects the router, and X-Forwarded-Proto affects only its
    // middlewares.
    if (port != 0 && !options_.trusted_ranges.empty())
      lookup = "  http-request set-var(txn.scheme) ssl_fc,iif(https,http)\n" + lookup + kUseForwardedScheme;
    return render_entry(options_, port) + lookup +
           fmt::format("  use_backend %[var(txn.route)]\n  default_backend {}\n", kUnroutedBackend);
  }

  const HaproxyOptions& options_;
  const bool answers_acme_;
};

}  // namespace

static bool needs_lua(const HttpRoute& route) {
  return route.error.empty() && std::ranges::any_of(route.middlewares, [](const Middleware& step) {
           const auto* auth = std::get_if<middleware::BasicAuth>(&step);
           return std::holds_alternative<middleware::ForwardAuth>(step) ||
                  std::holds_alternative<middleware::Compress>(step) ||
                  (auth && std::ranges::any_of(auth->users,
                                               [](const auto& user) { return is_apache_hash(user.second); }));
         });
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
                                                  HaproxyOptions options) {
  options.uses_default_certificate &=
      std::ranges::count(certificates, kDefaultCertificateHost, &ServedCertificate::host) > 0;
  std::string certificate_list;
  std::map<std::string, std::string> thumbprints;
  for (const ServedCertificate& certificate : certificates) {
    // The host and the thumbprint are written without escaping, so any unexpected character excludes them.
    if (!is_plain_host(certificate.host)) continue;
    certificate_list.insert(certificate.host == kDefaultCertificateHost ? 0 : certificate_list.size(),
                            certificate_list_entry(certificate.host, options) + "\n");
    if (!certificate.acme_thumbprint.empty() && is_alphanumeric_or(certificate.acme_thumbprint, "-_"))
      thumbprints[certificate.host] = certificate.acme_thumbprint;
  }

  const bool uses_lua = std::ranges::any_of(routes, needs_lua);
  std::string config =
      render_haproxy_globals(options, uses_lua) + (uses_lua ? std::string(kAuthFrontend) : "");
  std::map<uint16_t, std::vector<HttpRoute>> by_port = {{0, {}}};
  for (const HttpRoute& route : routes) by_port[route.entry_port].push_back(route);
  FrontendWriter frontends(options, /*answers_acme=*/!thumbprints.empty());
  for (const auto& [port, own] : by_port) config += frontends.write(port, own);
  config += fmt::format("\nbackend {}\n  http-request deny deny_status 404\n", kUnroutedBackend);
  if (frontends.has_https_redirect) {
    const std::array redirect = {HttpRoute{.id = kHttpsRedirectBackend, .plain_http = PlainHttp::kRedirect}};
    config += render_haproxy_backends(redirect, {}, options);
  }
  config += render_haproxy_backends(routes, servers, options);

  frontends.files.insert({{kHaproxyConfigFile, std::move(config)},
                          {kHaproxyCertificateList, std::move(certificate_list)},
                          {kThumbprintsMap, render_map(thumbprints)},
                          {kHaproxyCaFile, options.trusted_cas},
                          {kHaproxyLuaFile, uses_lua ? std::string(kIngressLua) : ""}});
  return std::move(frontends.files);
}

}  // namespace panal
