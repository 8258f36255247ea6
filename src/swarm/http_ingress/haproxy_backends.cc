#include "swarm/http_ingress/haproxy_backends.h"

#include <fmt/core.h>

#include <ranges>
#include <set>

#include "base/text.h"
#include "network/subnet.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/haproxy_text.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// One address may spend this time on wrong passwords each minute, but it always has a few attempts.
static constexpr int64_t kFailureMsPerAddress = 1000, kMinFailuresPerAddress = 4;
// All addresses together may spend this time at once, and then a tenth of the time, on each userlist.
static constexpr int64_t kFailureBurstMs = 3000, kFailureTimeDivisor = 10;
static constexpr int kMaxProxyHops = 4;

// Behind a trusted proxy, the frontend stores the client's address in txn.client.
static std::string client_address_sample(const HaproxyOptions& options) {
  return options.trusted_ranges.empty() ? "src" : "var(txn.client)";
}

namespace {

// Renders the rules that check passwords. HAProxy computes hashes on its event loop, so the rules remember
// the credentials that they have seen, and limit the time that wrong ones may take.
class PasswordWriter {
 public:
  // `client` is the expression for the client's address.
  explicit PasswordWriter(std::string client) : client_(std::move(client)) {}

  void add_rules(const middleware::BasicAuth& auth, HaproxyLines& rules);
  // Returns the sections that all rules share, or an empty string.
  std::string shared_sections() const;

 private:
  using Users = std::map<std::string, std::string>;
  std::string add_userlist(const Users& users);

  std::string client_;
  // By name. Routes with the same users share a userlist, because HAProxy computes a hash for each user when
  // it starts.
  std::map<std::string, Users> userlists_;
};

// The name is derived from the users, so that other routes do not change it, which would take a reload.
std::string PasswordWriter::add_userlist(const Users& users) {
  std::string text;
  for (const auto& [user, hash] : users) text.append(user).append(":").append(hash).append("\n");
  // If other users already have the name, the next number is tried.
  for (size_t number = std::hash<std::string>()(text);; ++number) {
    std::string name = fmt::format("users_{:x}", number);
    if (userlists_.try_emplace(name, users).first->second == users) return name;
  }
}

// txn.password is "unchecked" until the password has proved "right". The process variable of the userlist is
// the time until which its failures have used up their share.
void PasswordWriter::add_rules(const middleware::BasicAuth& auth, HaproxyLines& rules) {
  const std::string list = add_userlist(auth.users);
  int64_t cost_ms = 0;
  for (const auto& [user, hash] : auth.users) cost_ms = std::max(cost_ms, password_check_ms(hash));
  const auto add = [&](std::string_view rule) {
    rules.add(
        fmt::format(fmt::runtime(rule), fmt::arg("list", list), fmt::arg("client", client_),
                    fmt::arg("realm", haproxy_word(auth.realm)),
                    fmt::arg("failures", std::max(kMinFailuresPerAddress, kFailureMsPerAddress / cost_ms)),
                    fmt::arg("burst", kFailureBurstMs * kFailureTimeDivisor),
                    fmt::arg("share", cost_ms * kFailureTimeDivisor)));
  };
  add("acl unchecked var(txn.password) -m str unchecked");
  add("http-request auth realm {realm} unless {{ req.fhdr(authorization,1) -m found }}");
  add("http-request set-var(txn.credentials) req.fhdr(authorization,1),concat(@{list}),sha2(256)");
  add("http-request auth realm {realm} if {{ var(txn.credentials),in_table(wrong-credentials) }}");
  add("http-request set-var(txn.password) var(txn.credentials),in_table(credentials),iif(right,unchecked)");

  add("http-request track-sc2 {client},ipmask(32,64),concat(@{list}) table password-failures if unchecked");
  add("http-request set-var(txn.now) date(0,ms) if unchecked");
  add("http-request set-var(proc.{list}) var(txn.now) if unchecked !{{ var(proc.{list}),sub(txn.now) gt 0 "
      "}}");
  add("http-request deny deny_status 429 if unchecked {{ sc2_gpc0_rate ge {failures} }} || unchecked {{ "
      "var(proc.{list}),sub(txn.now) gt {burst} }}");

  if (std::ranges::any_of(auth.users, [](const auto& user) { return !is_apache_hash(user.second); }))
    add("http-request set-var(txn.password) str(right) if unchecked {{ http_auth({list}) }}");
  for (const auto& [user, hash] : auth.users)
    if (is_apache_hash(hash))
      rules.add(
          fmt::format("http-request lua.check_password {} if unchecked {{ http_auth_user -m str -- {} }}",
                      haproxy_word(hash), haproxy_word(user)));

  add("http-request sc-inc-gpc0(2) if unchecked");
  add("http-request set-var(proc.{list}) var(proc.{list}),add({share}) if unchecked");
  add("http-request track-sc0 var(txn.credentials) table wrong-credentials if unchecked");
  add("http-request auth realm {realm} unless {{ var(txn.password) -m str right }}");
  add("http-request track-sc0 var(txn.credentials) table credentials");
  if (!auth.user_header.empty())
    rules.add("http-request set-header " + haproxy_word(auth.user_header) + " %[http_auth_user]");
  if (auth.removes_header) add("http-request del-header authorization");
}

// These backends have no servers, and only hold tables. A reload clears them.
std::string PasswordWriter::shared_sections() const {
  if (userlists_.empty()) return "";
  std::string out = R"(
backend credentials
  stick-table type binary len 32 size 4096 expire 10m

backend wrong-credentials
  stick-table type binary len 32 size 4096 expire 10m

backend password-failures
  stick-table type string len 80 size 16384 expire 2m store gpc0_rate(1m)
)";
  for (const auto& [name, users] : userlists_) {
    HaproxyLines lines;
    for (const auto& [user, hash] : users)
      if (!is_apache_hash(hash)) lines.add("user " + haproxy_word(user) + " password " + haproxy_word(hash));
    out += "\nuserlist " + name + "\n" + lines.text();
  }
  return out;
}

// Writes the rules of one route.
class RuleWriter {
 public:
  RuleWriter(const std::string& client, PasswordWriter& passwords) : client_(client), passwords_(passwords) {}

  std::string write(const HttpRoute& route) && {
    if (route.plain_http != PlainHttp::kServe)
      line(fmt::format("http-request redirect prefix https://%[var(txn.host)] code 308 unless {}", kIsHttps));
    for (const Middleware& step : route.middlewares) {
      step_ = "step" + std::to_string(response_rules_.size());
      response_rules_.emplace_back();
      std::visit([this](const auto& options) { add_step(options); }, step);
    }
    if (!compressed_types_.empty()) add_compression();
    if (is_external(route)) {
      // The server's address may be that of a proxy of this swarm.
      line(fmt::format("http-request deny deny_status 503 if {{ req.hdr_cnt(x-panal-hop) ge {} }}",
                       kMaxProxyHops));
      line("http-request add-header x-panal-hop 1");
    }
    if (!route.tls_server_name.empty())
      line("http-request set-var-fmt(txn.server_name) " + haproxy_format_word(route.tls_server_name));
    // A response passes the steps in reverse order.
    std::string text = rules_.text();
    for (const HaproxyLines& lines : std::views::reverse(response_rules_)) text += lines.text();
    return text;
  }

 private:
  void line(std::string_view text) { rules_.add(text); }

  // Records that the request has come this far, and returns the condition for that.
  std::string mark_reached(std::string_view stage = "reached") {
    line(fmt::format("http-request set-var(txn.{}) str({})", step_, stage));
    return fmt::format("{{ var(txn.{}) -m str {} }}", step_, stage);
  }
  // Adds a rule that also applies to the responses of later steps, such as a 401.
  void on_response(const std::string& action, const std::string& condition) {
    response_rules_.back().add("http-after-response " + action + " if " + condition);
  }
  // An empty value removes the header.
  static std::string header_action(const std::string& name, const std::string& value) {
    return value.empty() ? "del-header " + haproxy_word(name)
                         : "set-header " + haproxy_word(name) + " " + haproxy_format_word(value);
  }

  // Adds the rules that redirect a request if `condition` holds. Like Traefik, this uses the older status
  // codes for GET, and keeps the method of other requests.
  void add_redirect(const std::string& target, bool is_permanent, std::string_view condition) {
    line(fmt::format("http-request redirect {} code {} if METH_GET {}", target, is_permanent ? 301 : 302,
                     condition));
    line(fmt::format("http-request redirect {} code {} if {}", target, is_permanent ? 308 : 307, condition));
  }

  void add_step(const middleware::AllowList& allow) {
    std::string sample = allow.checks_peer ? "src" : client_;
    if (allow.depth > 0) {
      sample = "var(txn." + step_ + ")";
      // The last entry is the peer. req.hdr() would let a client hide the later entries behind a quote.
      line("http-request set-" + sample + " " +
           haproxy_word(fmt::format(R"(req.fhdr(x-forwarded-for),field(-{},","),ltrim(" "),rtrim(" "),{})",
                                    allow.depth + 1, kAddressOfEntry)));
    }
    for (const std::string& subnet : allow.subnets)
      line(fmt::format("acl {} {} -m ip {}", step_, sample, haproxy_word(subnet)));
    line("http-request deny unless " + step_);
  }

  void add_step(const middleware::BasicAuth& auth) { passwords_.add_rules(auth, rules_); }

  // If the action fails in any way, the variable stays unset.
  void add_step(const middleware::ForwardAuth& auth) {
    const auto optional = [](const std::string& text) { return text.empty() ? "-" : haproxy_word(text); };
    line("http-request unset-var(txn.authorized)");
    line(fmt::format("http-request lua.forward_auth {} {} {} {} {} {} {}",
                     haproxy_word(auth_backend_id(auth)), auth.keeps_method ? "-" : "GET",
                     haproxy_word(auth.authority), haproxy_word(auth.target),
                     optional(join(auth.request_headers, ",")), optional(join(auth.response_headers, ",")),
                     optional(auth.sign_in_url)));
    // A worker that stops has closed the frontend through which it reaches the service.
    line("http-request deny deny_status 503 if { stopping } !{ var(txn.authorized) -m found }");
    line("http-request deny deny_status 500 unless { var(txn.authorized) -m found }");
  }

  // A backend has one table, so a route has at most one such step. Rejected requests do not count.
  void add_step(const middleware::RateLimit& limit) {
    line(fmt::format("stick-table type ipv6 size 65536 expire {}ms store gpc0_rate({}ms)",
                     2 * limit.window_ms, limit.window_ms));
    line("http-request track-sc1 " + client_);
    line(fmt::format("http-request deny deny_status 429 if {{ sc1_gpc0_rate ge {} }}", limit.requests));
    line("http-request sc-inc-gpc0(1)");
  }

  // The proxy does not hold a body back, so it cannot check one of unknown length.
  void add_step(const middleware::BodyLimit& limit) {
    line(fmt::format("http-request deny deny_status 413 if {{ req.hdr_val(content-length) gt {} }}",
                     limit.size_bytes));
  }

  void add_step(const middleware::RedirectToHttps& redirect) {
    const std::string port = redirect.port == 443 ? "" : ":" + std::to_string(redirect.port);
    add_redirect("prefix https://%[var(txn.host)]" + port, redirect.is_permanent,
                 fmt::format("!{}", kIsHttps));
  }

  void add_step(const middleware::RedirectToHost& redirect) {
    line("http-request redirect prefix %[var(txn.scheme)]://" + haproxy_format_word(redirect.host) +
         " code 308");
  }

  // Redirects a request if the regular expression changes its URL. The URL passes through a temporary header,
  // because only in `replace-header` is the expression a word of its own.
  void add_step(const middleware::RedirectRegex& redirect) {
    const auto rewrite = translate_rewrite(redirect.regex, redirect.replacement);
    // An expression that cannot be translated for HAProxy makes the route reject all requests.
    if (!rewrite) return line("http-request deny deny_status 503");
    line("http-request set-header x-panal-url %[var(txn.scheme)]://%[req.fhdr(host)]%[pathq]");
    line("http-request set-var(txn.url) req.fhdr(x-panal-url)");
    line("http-request replace-header x-panal-url " + haproxy_word(rewrite->pattern) + " " +
         haproxy_format_word(rewrite->replacement));
    add_redirect("location %[req.fhdr(x-panal-url)]", redirect.is_permanent,
                 "!{ req.fhdr(x-panal-url),strcmp(txn.url) eq 0 }");
    line("http-request del-header x-panal-url");
  }

  // Removes the first matching prefix from the path, and passes it on in X-Forwarded-Prefix. Only whole
  // segments are removed. Otherwise "/appadmin" would reach what a route for "/app/admin" protects.
  void add_step(const middleware::StripPrefix& strip) {
    std::vector<std::string> alternatives;
    for (const std::string& prefix : strip.prefixes)
      if (prefix != "/") alternatives.push_back(regex_literal(prefix));
    if (alternatives.empty() && strip.regex.empty()) return;
    const auto rewrite = strip.regex.empty()
                             ? RegexRewrite{"^(" + join(alternatives, "|") + ")(?:/(.*))?$", "/\\2"}
                             : translate_prefix(strip.regex);
    if (!rewrite) return line("http-request deny deny_status 503");
    const std::string pattern = haproxy_word(rewrite->pattern);
    line(fmt::format("acl {} path -m reg {}", step_, pattern));
    line("http-request set-header x-forwarded-prefix %[path] if " + step_);
    line(fmt::format("http-request replace-header x-forwarded-prefix {} '\\1' if {}", pattern, step_));
    line(fmt::format("http-request replace-path {} {}", pattern, haproxy_word(rewrite->replacement)));
  }

  void add_step(const middleware::AddPrefix& add) {
    if (!add.prefix.empty()) line("http-request set-path " + haproxy_format_word(add.prefix) + "%[path]");
  }

  // Like Traefik, this rejects a result with an empty segment or a dot segment.
  void add_step(const middleware::ReplacePath& replace) {
    const auto rewrite = translate_rewrite(replace.regex, replace.replacement);
    if (!rewrite) return line("http-request deny deny_status 503");
    const std::string pattern = haproxy_word(rewrite->pattern);
    line(fmt::format("acl {} var(txn.old_path) -m reg {}", step_, pattern));
    line("http-request set-var(txn.old_path) path");
    line("http-request set-header x-replaced-path %[path] if " + step_);
    line(fmt::format("http-request replace-path {} {}", pattern,
                     haproxy_format_word("/" + rewrite->replacement)));
    line(fmt::format("http-request set-path %[path,bytes(1)] if {} {{ path -m beg // }}", step_));
    line(fmt::format("http-request deny deny_status 400 if {} {{ path,url_dec -m reg {} }}", step_,
                     haproxy_word("//|/[.][.]?(/|$)")));
  }

  void add_step(const middleware::Headers& headers) {
    for (const auto& [name, value] : headers.request) line("http-request " + header_action(name, value));
    if (headers.appends_peer) {
      const std::string& chain = headers.request.at("x-forwarded-for");
      line("http-request set-header x-forwarded-for " +
           (chain.empty() ? "" : haproxy_format_word(chain + ", ")) + "%[var(sess.peer)]");
    }
    if (headers.response.empty() && headers.https_response.empty()) return;
    const std::string reached = mark_reached();
    for (const auto& [name, value] : headers.response) on_response(header_action(name, value), reached);
    for (const auto& [name, value] : headers.https_response)
      on_response(header_action(name, value), fmt::format("{} {}", reached, kIsHttps));
  }

  void add_step(const middleware::Cors& cors) {
    line("http-request set-var(txn.origin) req.fhdr(origin)");
    if (cors.allows_any_request)
      for (const char* part : {"method", "headers"})
        line(fmt::format("http-request set-var(txn.cors_{0}) req.fhdr(access-control-request-{0})", part));
    const std::string is_preflight = mark_reached("preflight");
    line(
        "http-request return status 200 if METH_OPTIONS { req.fhdr(origin) -m found } { "
        "req.fhdr(access-control-request-method) -m found }");
    const std::string is_passed = mark_reached();

    for (const auto& [name, value] : cors.preflight) on_response(header_action(name, value), is_preflight);
    for (const auto& [name, value] : cors.response) on_response(header_action(name, value), is_passed);
    if (cors.allows_any_request) {
      on_response("set-header access-control-allow-methods %[var(txn.cors_method)]", is_preflight);
      on_response("set-header access-control-allow-headers %[var(txn.cors_headers)]",
                  is_preflight + " { var(txn.cors_headers) -m found }");
    }
    if (cors.adds_vary)
      on_response("add-header vary Origin", is_passed + " !{ res.hdr(vary) -m str Origin }");
    add_allowed_origin(cors);
  }

  void add_allowed_origin(const middleware::Cors& cors) {
    const std::string is_reached = fmt::format("{{ var(txn.{}) -m found }}", step_);
    const auto any = std::ranges::find(cors.origins, "*");
    std::vector<std::string> regexes =
        any == cors.origins.end() ? cors.origin_regexes : std::vector<std::string>{};
    for (const std::string& origin : std::ranges::subrange(cors.origins.begin(), any))
      regexes.push_back("^" + regex_literal(origin) + "$");
    if (any != cors.origins.end()) on_response("set-header access-control-allow-origin *", is_reached);
    for (const std::string& regex : regexes)
      line(fmt::format("acl {} var(txn.origin) -m reg -- {}", step_, haproxy_word(regex)));
    if (!regexes.empty())
      on_response("set-header access-control-allow-origin %[var(txn.origin)]", is_reached + " " + step_);
  }

  // The cookie is the server's name, which is the same on all nodes. If that server is gone, the balancer
  // chooses.
  void add_step(const middleware::StickyCookie& cookie) {
    line(fmt::format("http-request set-var(txn.sticky) req.cook({})", haproxy_word(cookie.name)));
    line("use-server %[var(txn.sticky)] if { var(txn.sticky) -m found }");
    line(fmt::format(
        "http-response add-header set-cookie {}=%[srv_name]{} unless {{ srv_name,strcmp(txn.sticky) eq 0 }}",
        haproxy_format_word(cookie.name), haproxy_format_word(cookie.attributes)));
  }

  // A backend has one setting for all such steps.
  void add_step(const middleware::Compress& compress) {
    compressed_types_.insert(compress.content_types.begin(), compress.content_types.end());
  }

  // HAProxy weakens the ETag after all rules have run, so only a later filter can restore it.
  void add_compression() {
    line("filter compression");
    line("filter lua.keep_etag");
    line("compression algo gzip");
    for (const std::string& type : compressed_types_) line("compression type " + haproxy_word(type));
    response_rules_.front().add("http-after-response set-var(res.etag) res.fhdr(etag)");
  }

  const std::string& client_;  // the expression for the client's address
  PasswordWriter& passwords_;
  std::set<std::string> compressed_types_;
  HaproxyLines rules_;
  std::vector<HaproxyLines> response_rules_;  // by step
  std::string step_;                          // a name for the current step's ACL and variable
};

}  // namespace

// Few servers accept a WebSocket over HTTP/2. Without txn.server_name, the handshake has no name.
static std::string protocol_arguments(RouteProtocol protocol) {
  switch (protocol) {
    case RouteProtocol::kH2c:
      return " proto h2 ws h1";
    case RouteProtocol::kHttps:
      return " ssl verify none sni var(txn.server_name) alpn h2,http/1.1 ws h1";
    case RouteProtocol::kVerifiedHttps:  // HAProxy checks the certificate against the name in the handshake.
      return fmt::format(" ssl verify required ca-file {} sni var(txn.server_name) alpn h2,http/1.1 ws h1",
                         kHaproxyCaFile);
    case RouteProtocol::kHttpsHttp1:
      return " ssl verify none sni var(txn.server_name)";
    case RouteProtocol::kHttp1:
      break;
  }
  return "";
}

std::string server_arguments(const RouteServer& server) {
  const std::string family = is_ipv6_address(server.address) ? "ipv6@" : "";
  return fmt::format("{}{}:{}{}", family, haproxy_word(server.address), server.port,
                     protocol_arguments(server.protocol));
}

std::string render_haproxy_backends(std::span<const HttpRoute> routes, const RouteServers& servers,
                                    const HaproxyOptions& options) {
  const std::string client = client_address_sample(options);
  PasswordWriter passwords(client);
  std::string out;
  for (const HttpRoute& route : routes) {
    out += "\nbackend " + haproxy_word(route.id) + "\n";
    if (route.real_ip_is_peer && !options.trusted_ranges.empty())
      out +=
          "  http-request set-header x-real-ip %[var(sess.peer)] unless { var(txn.has_real_ip) -m found }\n";
    // A route with an error keeps its backend, so that its requests cannot fall through to an unprotected
    // route.
    if (route.is_tcp)  // A client that has finished sending may still wait for the response.
      out += "  mode tcp\n  no option abortonclose\n  no option h1-case-adjust-bogus-server\n";
    else
      out += route.error.empty() ? RuleWriter(client, passwords).write(route)
                                 : "  http-request deny deny_status 503\n";
    // `add server` can use only a file that the configuration has loaded.
    if (route.protocol == RouteProtocol::kVerifiedHttps && !options.trusted_cas.empty())
      out += fmt::format("  default-server ca-file {}\n", kHaproxyCaFile);
    if (const auto found = servers.find(route.id); found != servers.end())
      for (const RouteServer& server : found->second)
        out += "  server " + haproxy_word(server.name) + " " + server_arguments(server) + "\n";
  }
  return out + passwords.shared_sections();
}

}  // namespace panal
