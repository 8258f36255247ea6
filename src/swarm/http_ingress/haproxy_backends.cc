#include "swarm/http_ingress/haproxy_backends.h"

#include <fmt/core.h>

#include "base/text.h"
#include "network/subnet.h"
#include "swarm/http_ingress/redirect_regex.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// Applies `escape` to each byte that is neither a letter, a digit, nor in `plain`.
template <class Escape>
static std::string escape_bytes(std::string_view text, std::string_view plain, const Escape& escape) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string byte(text.substr(i, 1));
    out += is_alphanumeric_or(byte, plain) ? byte : escape(byte);
  }
  return out;
}

std::string haproxy_word(std::string_view text) {
  if (text.empty()) return "''";
  return escape_bytes(text, "._-/:@+=*^()|?%", [](const std::string& byte) { return "\\x" + hex(byte); });
}

// Like haproxy_word(), for the arguments in which "%" starts an expression.
static std::string haproxy_format_word(std::string_view text) {
  const auto double_percent = [](const std::string& byte) { return byte == "%" ? "%%" : byte; };
  return haproxy_word(escape_bytes(text, "", double_percent));
}

// Behind a trusted proxy, the frontend stores the client's address in txn.client.
std::string client_address_sample(const HaproxyOptions& options) {
  return options.trusted_ranges.empty() ? "src" : "var(txn.client)";
}

// Escapes text so that a regular expression matches it literally.
static std::string regex_literal(std::string_view text) {
  return escape_bytes(text, "/_-", [](const std::string& byte) { return "\\" + byte; });
}

namespace {

constexpr std::string_view kIsHttps = "{ var(txn.scheme) -m str https }";
constexpr std::string_view kCompressedTypes =
    "text/html text/plain text/css text/javascript text/xml text/csv application/javascript application/json "
    "application/xml application/wasm image/svg+xml";

using PasswordUsers = std::map<std::string, std::string>;

// Appends the sections of one route after the other. Routes with the same users share a userlist, because
// HAProxy computes a hash for each user when it starts.
class BackendWriter {
 public:
  explicit BackendWriter(const HaproxyOptions& options) : client_(client_address_sample(options)) {}

  void add(const HttpRoute& route, std::span<const RouteServer> servers) {
    out_ += "\nbackend " + haproxy_word(route.id) + "\n";
    // A route with an error keeps its backend, so that its requests cannot fall through to an unprotected
    // route.
    if (route.error.empty())
      add_rules(route);
    else
      line("http-request deny deny_status 503");
    for (const RouteServer& server : servers)
      line("server " + haproxy_word(server.name) + " " + server_arguments(server));
  }

  // Appends the sections that password checks share, if there are any, and returns the whole text.
  std::string finish() && {
    if (userlists_.empty()) return std::move(out_);
    // This backend has no servers. It only holds the table of accepted credentials that BasicAuth steps use.
    out_ += "\nbackend credentials\n";
    line("stick-table type binary len 32 size 4096 expire 10m");
    for (const auto& [name, users] : userlists_) {
      out_ += "\nuserlist " + name + "\n";
      for (const auto& [user, hash] : users)
        line("user " + haproxy_word(user) + " password " + haproxy_word(hash));
    }
    return std::move(out_);
  }

 private:
  void line(std::string_view text) { out_.append("  ").append(text).append("\n"); }

  // Registers a userlist for these users unless there is one, and returns its name. The name is derived from
  // the users, so that other routes do not change it, which would take a reload.
  std::string add_userlist(const PasswordUsers& users) {
    std::string text;
    for (const auto& [user, hash] : users) text.append(user).append(":").append(hash).append("\n");
    // If other users already have the name, the next number is tried.
    for (size_t number = std::hash<std::string>()(text);; ++number) {
      std::string name = fmt::format("users-{:x}", number);
      if (userlists_.try_emplace(name, users).first->second == users) return name;
    }
  }

  void add_rules(const HttpRoute& route) {
    if (route.plain_http == PlainHttp::kRedirect)
      line(fmt::format("http-request redirect prefix https://%[var(txn.host)] code 308 unless {}", kIsHttps));
    compresses_ = false;
    for (size_t i = 0; i < route.middlewares.size(); ++i) {
      acl_ = "step" + std::to_string(i);
      std::visit([this](const auto& step) { add_step(step); }, route.middlewares[i]);
    }
    if (compresses_) {
      line("compression algo gzip");
      line(fmt::format("compression type {}", kCompressedTypes));
    }
  }

  // Adds the rules that redirect a request if `condition` holds. Like Traefik, this uses the older status
  // codes for GET, and keeps the method of other requests.
  void add_redirect(const std::string& target, bool is_permanent, std::string_view condition) {
    line(fmt::format("http-request redirect {} code {} if METH_GET {}", target, is_permanent ? 301 : 302,
                     condition));
    line(fmt::format("http-request redirect {} code {} if {}", target, is_permanent ? 308 : 307, condition));
  }

  void add_step(const middleware::AllowList& allow) {
    for (const std::string& subnet : allow.subnets)
      line(fmt::format("acl {} {} -m ip {}", acl_, client_, haproxy_word(subnet)));
    line("http-request deny unless " + acl_);
  }

  // Requires a password. A password hash takes milliseconds, so the stick table "credentials" remembers a
  // digest of the credentials that have passed. A reload clears it.
  void add_step(const middleware::BasicAuth& auth) {
    const std::string list = add_userlist(auth.users);
    line("http-request unset-var(txn.credentials)");
    line(fmt::format("http-request set-var(txn.credentials) req.fhdr(authorization,1),concat(@{}),sha2(256)",
                     list));
    line(
        fmt::format("http-request auth realm {} unless {{ var(txn.credentials),in_table(credentials) }} || "
                    "{{ http_auth({}) }}",
                    haproxy_word(auth.realm), list));
    line("http-request track-sc0 var(txn.credentials) table credentials");
    if (auth.removes_header) line("http-request del-header authorization");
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
    const auto rewrite = translate_redirect_regex(redirect);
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
    if (alternatives.empty()) return;
    const std::string pattern = haproxy_word("^(" + join(alternatives, "|") + ")(?:/(.*))?$");
    line(fmt::format("acl {} path -m reg {}", acl_, pattern));
    line("http-request set-header x-forwarded-prefix %[path] if " + acl_);
    line(fmt::format("http-request replace-header x-forwarded-prefix {} '\\1' if {}", pattern, acl_));
    line(fmt::format("http-request replace-path {} '/\\2'", pattern));
  }

  void add_step(const middleware::AddPrefix& add) {
    if (!add.prefix.empty()) line("http-request set-path " + haproxy_format_word(add.prefix) + "%[path]");
  }

  void add_step(const middleware::Headers& headers) {
    // An empty value removes the header.
    const auto add_headers = [this](std::string_view phase, const std::map<std::string, std::string>& list) {
      for (const auto& [name, value] : list)
        line(value.empty()
                 ? fmt::format("{} del-header {}", phase, haproxy_word(name))
                 : fmt::format("{} set-header {} {}", phase, haproxy_word(name), haproxy_format_word(value)));
    };
    add_headers("http-request", headers.request);
    add_headers("http-response", headers.response);
  }

  void add_step(const middleware::Compress&) { compresses_ = true; }

  std::string client_;  // the expression for the client's address
  std::string out_;
  std::map<std::string, PasswordUsers> userlists_;  // by name
  std::string acl_;                                 // a name for the current step's ACL
  bool compresses_ = false;                         // true if the current route has a Compress step
};

}  // namespace

std::string server_arguments(const RouteServer& server) {
  const std::string family = is_ipv6_address(server.address) ? "ipv6@" : "";
  return family + haproxy_word(server.address) + ":" + std::to_string(server.port) +
         (server.protocol == RouteProtocol::kH2c ? " proto h2" : "");
}

std::string render_haproxy_backends(std::span<const HttpRoute> routes, const RouteServers& servers,
                                    const HaproxyOptions& options) {
  BackendWriter writer(options);
  for (const HttpRoute& route : routes) {
    const auto found = servers.find(route.id);
    writer.add(route, found == servers.end() ? std::span<const RouteServer>() : found->second);
  }
  return std::move(writer).finish();
}

}  // namespace panal
