#include "swarm/http_ingress/panal_middlewares.h"

#include <set>

#include "base/text.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxCorsFieldOrigins = 64;

std::string route_field(const RouteFields& fields, const std::string& name) {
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

Result<> apply_middleware_fields(const RouteFields& fields, const RouteSource& source, HttpRoute& route) {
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

}  // namespace panal
