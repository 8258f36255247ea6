#include "swarm/http_ingress/panal_labels.h"

#include <algorithm>
#include <array>
#include <set>
#include <span>

#include "base/suggest.h"
#include "base/text.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxRouteLabelBytes = 64 << 10;
static constexpr size_t kMaxRouteNameBytes = 63;
static constexpr std::string_view kNamedRoutePrefix = "panal.ingress.";
static constexpr std::string_view kTlsSecretPrefix = "secret:";
static constexpr std::string_view kPasswordSecretField = "auth=";
static constexpr std::string_view kCertificateSecretField = "tls=secret:";
static constexpr size_t kMaxCorsFieldOrigins = 64;

// ---- The fields that act on requests, which become the steps of the route

using RouteFields = std::map<std::string, std::string>;

// Returns an empty string if the field is absent.
static std::string route_field(const RouteFields& fields, const std::string& name) {
  const auto field = fields.find(name);
  return field == fields.end() ? "" : field->second;
}

static Result<bool> parse_switch_field(const RouteFields& fields, const std::string& name) {
  const std::string value = route_field(fields, name);
  if (value == "yes" || value == "true") return true;
  if (value.empty() || value == "no" || value == "false") return false;
  return fail(Code::kInvalid, "invalid " + name + "=" + quote_label_text(value) + ": use yes or no");
}

static Result<middleware::BasicAuth> parse_auth_field(const std::string& name, const RouteSource& source) {
  const auto secret = source.secrets.find(name);
  if (secret == source.secrets.end() && source.is_container())
    return fail(Code::kInvalid, "the container mounts no file at " +
                                    quote_label_text("/run/secrets/" + name) +
                                    ", and only swarm services can use the swarm's secrets: mount the "
                                    "password file there, or in a Compose file, "
                                    "give the service a secret of that name with \"file\"");
  if (secret == source.secrets.end())
    return fail(Code::kInvalid, "secret " + quote_label_text(name) + " not found");
  auto users = parse_password_entries(split(secret->second, '\n'));
  if (!users) return fail(wrap("secret " + name, users.error()));
  return middleware::BasicAuth{.secret = name, .users = std::move(*users)};
}

static Result<middleware::RedirectToHost> parse_redirect_field(const std::string& value,
                                                               const HttpRoute& route) {
  TRY(std::string host, parse_route_host(value));
  if (host.starts_with('*')) return fail(Code::kInvalid, "redirect= cannot be a wildcard");
  if (std::ranges::count(route.matches, host, &RouteMatch::host))
    return fail(Code::kInvalid, "redirect=" + host + " would redirect the host to itself");
  return middleware::RedirectToHost{std::move(host)};
}

// Builds the middleware for strip=yes from the route's paths. The proxy strips by the path alone, so a
// request must not start with two of the prefixes.
static Result<middleware::StripPrefix> prefixes_to_strip(const HttpRoute& route) {
  std::set<std::string> directories;
  for (const RouteMatch& match : route.matches) {
    if (match.path == "/")
      return fail(Code::kInvalid, "strip=yes needs a path after every host, as in example.org/api");
    directories.insert(match.path + "/");
  }
  // In sorted order, a directory is directly followed by one below it, if there is any.
  const auto is_parent = [](const std::string& a, const std::string& b) { return b.starts_with(a); };
  if (std::ranges::adjacent_find(directories, is_parent) != directories.end())
    return fail(Code::kInvalid, "strip=yes needs a separate label for a path that lies below another one");
  middleware::StripPrefix strip;
  for (const std::string& directory : directories)
    strip.prefixes.push_back(without_trailing_slash(directory));
  return strip;
}

static Result<middleware::RateLimit> parse_rate_field(const std::string& value) {
  static const std::map<std::string, int64_t> kPeriodMs = {{"s", 1000}, {"m", 60'000}, {"h", 3'600'000}};
  const std::vector<std::string> parts = split(value, '/');
  const auto count = parse_int(parts.front());
  if (parts.size() != 2 || !count || !kPeriodMs.contains(parts.back()))
    return fail(Code::kInvalid, "invalid rate=" + quote_label_text(value) +
                                    ": write the requests per s, m or h, as in 100/s");
  return make_rate_limit(*count, kPeriodMs.at(parts.back()), *count);
}

// Named origins may send credentials and any headers. Browsers allow neither with "*".
static Result<middleware::Cors> parse_cors_field(const std::string& value) {
  middleware::Cors cors{.origins = split_label_list(value), .adds_vary = true};
  const auto is_origin = [](const std::string& origin) {
    return origin.contains("://") && !origin.ends_with('/') && is_alphanumeric_or(origin, ":/.-");
  };
  if (value != "*" &&
      (cors.origins.size() > kMaxCorsFieldOrigins || !std::ranges::all_of(cors.origins, is_origin)))
    return fail(Code::kInvalid, "invalid cors=" + quote_label_text(value) +
                                    ": use *, or origins such as https://app.example.org");
  if (value != "*") cors.response["access-control-allow-credentials"] = "true";
  cors.preflight = cors.response;
  cors.allows_any_request = true;
  return cors;
}

static Result<middleware::Headers> parse_header_fields(const RouteFields& fields) {
  constexpr int64_t kSecondsPerDay = 86'400, kMaxHstsDays = 3650;
  middleware::Headers headers;
  for (const auto& [name, value] : fields)
    if (const size_t dot = name.find('.'); dot != std::string::npos)
      (name.starts_with("request-") ? headers.request : headers.response)[lower(name.substr(dot + 1))] =
          url_decode(value);
  TRYV(check_custom_headers(headers.request));
  TRYV(check_custom_headers(headers.response));
  const std::string hsts = route_field(fields, "hsts");
  if (hsts.empty()) return headers;
  const auto days = hsts.ends_with('d') ? parse_int(hsts.substr(0, hsts.size() - 1)) : std::nullopt;
  if (!days || *days < 0 || *days > kMaxHstsDays)
    return fail(Code::kInvalid,
                "invalid hsts=" + quote_label_text(hsts) + ": write up to 3650 days, as in 365d");
  headers.https_response["strict-transport-security"] = "max-age=" + std::to_string(*days * kSecondsPerDay);
  return headers;
}

static Result<> apply_access_fields(const RouteFields& fields, const RouteSource& source, HttpRoute& route) {
  if (fields.contains("allow")) {
    TRY(route.middlewares.emplace_back(), parse_allow_list(fields.at("allow")));
  }
  if (fields.contains("rate")) {
    TRY(route.middlewares.emplace_back(), parse_rate_field(fields.at("rate")));
  }
  // A browser sends no credentials with a preflight request.
  if (fields.contains("cors")) {
    TRY(route.middlewares.emplace_back(), parse_cors_field(fields.at("cors")));
  }
  if (fields.contains("auth")) {
    TRY(route.middlewares.emplace_back(), parse_auth_field(fields.at("auth"), source));
  }
  if (!fields.contains("forward-auth"))
    return fields.contains("auth-headers") ? fail(Code::kInvalid, "auth-headers= needs forward-auth=")
                                           : Result<>{};
  TRY(middleware::ForwardAuth auth, parse_auth_address(fields.at("forward-auth")));
  TRY(auth.response_headers, parse_header_names(route_field(fields, "auth-headers")));
  route.middlewares.emplace_back(std::move(auth));
  return {};
}

// Appends the middlewares in the order in which they run. `route.matches` must already be set.
static Result<> apply_middleware_fields(const RouteFields& fields, const RouteSource& source,
                                        HttpRoute& route) {
  TRY(middleware::Headers headers, parse_header_fields(fields));
  if (headers != middleware::Headers{}) route.middlewares.emplace_back(std::move(headers));
  TRYV(apply_access_fields(fields, source, route));
  TRY(const bool strips, parse_switch_field(fields, "strip"));
  if (strips) {
    TRY(route.middlewares.emplace_back(), prefixes_to_strip(route));
  }
  if (fields.contains("prefix")) {
    TRY(std::string prefix, parse_route_path(fields.at("prefix")));
    if (prefix != "/")
      route.middlewares.emplace_back(middleware::AddPrefix{without_trailing_slash(std::move(prefix))});
  }
  if (fields.contains("redirect")) {
    TRY(route.middlewares.emplace_back(), parse_redirect_field(fields.at("redirect"), route));
  }
  TRY(const bool is_sticky, parse_switch_field(fields, "sticky"));
  // The name differs between services, because the routes of a host share its cookies.
  if (is_sticky) {
    std::string name = "panal-" + source.name;
    std::ranges::replace_if(name, [](char c) { return !is_alphanumeric_or({&c, 1}, "._-"); }, '-');
    route.middlewares.emplace_back(
        middleware::StickyCookie{std::move(name), "; Path=/; HttpOnly; SameSite=Lax"});
  }
  return {};
}

// ---- Labels

bool is_http_route_label(std::string_view key) {
  return key == kHttpIngressLabel || key.starts_with(kNamedRoutePrefix);
}

Result<> check_route_label_spelling(const std::string& key,
                                    const std::map<std::string, std::string>& labels) {
  static const std::array<std::string, 1> kCorrect = {kHttpIngressLabel};
  constexpr size_t kInsideSecondWord = 8;  // even if the first word has one letter more or fewer
  if (is_http_route_label(key)) return {};
  // Leading white space and quotes are ignored, as is the letter case.
  const std::string text = lower(key.substr(std::min(key.size(), key.find_first_not_of(" \t\"'"))));
  // The stem is the part that should read "panal.ingress": the key up to the end of its second word.
  const std::string stem =
      text.substr(0, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz", kInsideSecondWord));
  if (stem != kHttpIngressLabel && closest_match(stem, kCorrect).empty()) return {};
  // A key such as "panel.ingress" belongs to the user, unless the object has routes.
  const auto is_route = [](const auto& label) { return is_http_route_label(label.first); };
  if (!stem.starts_with("panal") && std::ranges::none_of(labels, is_route)) return {};
  return fail(Code::kInvalid,
              "unknown label " + quote_label_text(key) +
                  ": the labels of routes are panal.ingress=VALUE and panal.ingress.NAME=VALUE");
}

// Splits a label at white space. A word that ends with a comma continues with the next one.
static std::vector<std::string> route_label_words(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\t' || c == '\n' || c == '\r'; }, ' ');
  std::vector<std::string> words;
  for (std::string& word : split(text, ' ')) {
    if (word.empty()) continue;
    if (!words.empty() && words.back().ends_with(','))
      words.back() += word;
    else
      words.push_back(std::move(word));
  }
  return words;
}

size_t count_route_targets(const std::string& value) {
  const std::vector<std::string> words = route_label_words(value);
  return 1 + (words.empty() ? 0 : static_cast<size_t>(std::ranges::count(words.front(), ',')));
}

// Returns the text in the place of the first host, without validating it.
static std::string first_route_host(const std::vector<std::string>& words) {
  return words.front().substr(0, words.front().find_first_of("/,"));
}

// Parses the first word of a label, "HOST[/PATH],...", into the hosts and paths that the route matches.
static Result<std::vector<RouteMatch>> parse_route_targets(const std::vector<std::string>& words) {
  if (words.empty() || first_route_host(words).contains('='))
    return fail(Code::kInvalid, "it must start with a host name, as in \"shop.example.org port=3000\"");
  if (words.front().starts_with('"') || words.front().starts_with('\''))
    return fail(Code::kInvalid, "its value starts with a quote: put the quotes around the whole KEY=VALUE");
  std::vector<RouteMatch> matches;
  for (const std::string& target : split(words.front(), ',')) {
    const size_t slash = target.find('/');
    if (target.substr(0, slash).contains('='))
      return fail(Code::kInvalid, "separate the fields with spaces, and only the hosts with commas");
    TRY(std::string host, parse_route_host(target.substr(0, slash)));
    TRY(std::string path, parse_route_path(slash == std::string::npos ? "/" : target.substr(slash)));
    matches.push_back({.host = std::move(host), .path = without_trailing_slash(std::move(path))});
  }
  return matches;
}

static const std::vector<std::string>& route_field_names() {
  static const std::vector<std::string> kNames = {
      "port",  "network", "protocol",     "tls",          "strip",       "redirect",
      "allow", "auth",    "forward-auth", "auth-headers", "prefix",      "sticky",
      "rate",  "hsts",    "cors",         "server",       "header.NAME", "request-header.NAME"};
  return kNames;
}

static Result<RouteFields> parse_route_fields(std::span<const std::string> words) {
  const std::vector<std::string>& names = route_field_names();
  RouteFields fields;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (equals == std::string::npos)
      return fail(Code::kInvalid,
                  "expected FIELD=VALUE, not " + quote_label_text(word) + "; separate hosts with commas");
    const std::string name = word.substr(0, equals);
    if (!std::ranges::count(names, name.contains('.') ? name.substr(0, name.find('.')) + ".NAME" : name))
      return fail(Code::kInvalid, "unknown field " + quote_label_text(name) +
                                      did_you_mean(name.substr(0, kMaxRouteNameBytes), names) +
                                      ": the fields are " + join(names, ", "));
    if (equals + 1 == word.size() && !name.contains('.'))
      return fail(Code::kInvalid, name + "= needs a value");
    if (!fields.emplace(name, word.substr(equals + 1)).second)
      return fail(Code::kInvalid, name + "= is given twice");
  }
  return fields;
}

// Sets the source of the route's certificate, and whether plain HTTP is redirected, from the value of tls=.
// The value is empty if the field is absent. `route.matches` must already be set.
static Result<> apply_tls_field(const std::string& value, const IngressSettings& settings, HttpRoute& route) {
  const auto is_address = [](const RouteMatch& match) { return is_address_host(match.host); };
  route.has_explicit_tls = !value.empty();
  if (value == "off" || (value.empty() && std::ranges::all_of(route.matches, is_address))) {
    route.tls = RouteTls::kOff;
  } else if (std::ranges::any_of(route.matches, is_address)) {
    return fail(Code::kInvalid,
                "HTTPS needs a host name: put an address in a label of its own, without tls=");
  } else if (value.empty()) {
    route.tls = default_route_tls(settings);
  } else if (value == "internal" || value == "acme") {
    route.tls = value == "acme" ? RouteTls::kAcme : RouteTls::kInternal;
  } else if (value.starts_with(kTlsSecretPrefix) && value != kTlsSecretPrefix &&
             is_alphanumeric_or(value, ":._-")) {
    route.tls = RouteTls::kSecret;
    route.tls_secret = value.substr(kTlsSecretPrefix.size());
  } else {
    return fail(Code::kInvalid,
                "invalid tls=" + quote_label_text(value) + ": use acme, secret:NAME, internal or off");
  }
  // Browsers do not trust the internal CA, so its hosts also stay available over HTTP.
  if (route.tls == RouteTls::kAcme || route.tls == RouteTls::kSecret) route.plain_http = PlainHttp::kRedirect;
  return {};
}

static Result<> apply_upstream_field(const RouteFields& fields, HttpRoute& route) {
  if (fields.contains("network") || fields.contains("redirect"))
    return fail(Code::kInvalid, "server= cannot be combined with network= or redirect=");
  TRY(const std::string host, parse_upstream_host(fields.at("server")));
  if (route.port == 0) return fail(Code::kInvalid, "server= needs port=");
  route.upstreams = {{host, route.port}};
  route.tls_server_name = tls_server_name_of(host, route.protocol);
  return {};
}

// Sets how the proxy reaches the route's containers: the port, the protocol and the network. A route with
// redirect= has no servers, and needs no network.
static Result<> apply_server_fields(const RouteFields& fields, const RouteSource& source, HttpRoute& route) {
  if (const std::string port = route_field(fields, "port"); !port.empty()) {
    TRY(route.port, parse_route_port(port));
  }
  const std::string protocol = route_field(fields, "protocol");
  if (!protocol.empty() && protocol != "http" && protocol != "h2c" && protocol != "https")
    return fail(Code::kInvalid,
                "invalid protocol=" + quote_label_text(protocol) + ": use http, https, or h2c for gRPC");
  if (protocol == "h2c") route.protocol = RouteProtocol::kH2c;
  if (protocol == "https") route.protocol = RouteProtocol::kHttps;

  if (fields.contains("server")) return apply_upstream_field(fields, route);
  route.has_servers = !fields.contains("redirect");
  if (!route.has_servers) return {};
  const std::string name = route_field(fields, "network");
  if (name.empty() || (source.uses_host_network && name == kHostRouteNetwork)) {
    TRY(route.network_id, default_route_network(source));
    return {};
  }
  const RouteNetwork* network = find_route_network(source, name);
  if (!network)
    return fail(Code::kInvalid, source.name + " is not attached to a network " + quote_label_text(name) +
                                    " that the proxy can join");
  route.network_id = network->id;
  return {};
}

// Fails if a label such as "panal.ingress.auth=admins" may be meant as a field. It would otherwise be a route
// for the host "admins", and protect nothing.
static Result<> check_not_a_field(const std::string& name, const std::vector<std::string>& words) {
  constexpr std::array kRestrictions = {"allow",    "allowlist", "auth",     "basicauth",
                                        "htpasswd", "password",  "whitelist"};
  // A route may have the name of a field that release 0.8.0 did not have.
  constexpr std::array kFields = {"network", "port", "protocol", "redirect", "strip", "tls"};
  const std::string advice = "write FIELD=VALUE after the host, in the same label; if this is a route, ";
  const std::vector<std::string> segments = split(lower(name), '.');
  if (std::ranges::find_first_of(segments, kRestrictions) != segments.end())
    return fail(Code::kInvalid, advice + "give it another name");
  // A value of several words has fields, so it is a route. A single word is suspect if the label ends in a
  // field's name, or if the word has no dot or is an IP address.
  if (words.size() != 1) return {};
  const std::string host = first_route_host(words);
  if (std::ranges::count(kFields, segments.back()) || !host.contains('.') || is_address_host(host))
    return fail(Code::kInvalid, advice + "add a field such as port=");
  return {};
}

// Parses the value of the label `route.label` into `route`. After an error, the route keeps what was parsed
// before it, so that its hosts can respond with 503.
static Result<> parse_route_label(const std::string& value, const RouteSource& source,
                                  const IngressSettings& settings, HttpRoute& route) {
  if (value.size() > kMaxRouteLabelBytes) return fail(Code::kInvalid, "it is too long");
  const std::vector<std::string> words = route_label_words(value);
  // A label of the form "panal.ingress.NAME" also needs a valid name.
  if (route.label != kHttpIngressLabel) {
    const std::string name = route.label.substr(kNamedRoutePrefix.size());
    if (name.empty() || name.size() > kMaxRouteNameBytes || !is_alphanumeric_or(name, "._-"))
      return fail(Code::kInvalid,
                  "the name of a route must have 1 to 63 letters, digits, dots, dashes or underscores");
    TRYV(check_not_a_field(name, words));
  }
  TRY(route.matches, parse_route_targets(words));
  route.tls = RouteTls::kInternal;  // If a field is invalid, the route needs a certificate for its 503.
  TRY(const RouteFields fields, parse_route_fields(std::span(words).subspan(1)));
  TRYV(apply_tls_field(route_field(fields, "tls"), settings, route));
  TRYV(apply_server_fields(fields, source, route));
  return apply_middleware_fields(fields, source, route);
}

std::vector<HttpRoute> parse_panal_routes(const RouteSource& source, const IngressSettings& settings) {
  std::vector<HttpRoute> routes;
  std::string source_error;
  for (const auto& [key, value] : source.labels) {
    if (!is_http_route_label(key)) continue;
    HttpRoute& route = routes.emplace_back(new_route(source, key));
    const auto parsed = parse_route_label(value, source, settings, route);
    if (parsed) continue;
    route.error = "invalid label " + quote_label_text(key) + ": " + parsed.error().message;
    // A label with unknown hosts may have been meant to protect any route of the source, so all of them fail.
    if (route.matches.empty()) source_error = route.error;
  }
  for (HttpRoute& route : routes)
    if (route.error.empty()) route.error = source_error;
  return routes;
}

std::vector<std::string> route_field_values(const std::map<std::string, std::string>& labels,
                                            std::string_view prefix) {
  std::vector<std::string> values;
  for (const auto& [key, value] : labels)
    if (is_http_route_label(key) && value.contains(prefix))
      for (const std::string& word : route_label_words(value))
        if (word.starts_with(prefix)) values.push_back(word.substr(prefix.size()));
  return values;
}

std::vector<std::string> password_secrets(const std::map<std::string, std::string>& labels) {
  return route_field_values(labels, kPasswordSecretField);
}

std::vector<std::string> certificate_secrets(const std::map<std::string, std::string>& labels) {
  return route_field_values(labels, kCertificateSecretField);
}

void rename_route_secrets(std::map<std::string, std::string>& labels,
                          const std::function<std::string(const std::string&)>& rename) {
  for (auto& [key, value] : labels) {
    if (!is_http_route_label(key)) continue;
    std::vector<std::string> words = route_label_words(value);
    for (std::string& word : words)
      for (const std::string_view field : {kPasswordSecretField, kCertificateSecretField})
        if (word.starts_with(field)) word = std::string(field) + rename(word.substr(field.size()));
    value = join(words, " ");
  }
}

}  // namespace panal
