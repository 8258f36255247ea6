#include "swarm/http_ingress/traefik_headers.h"

#include "base/text.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxCorsOrigins = 64;

using HeaderValues = std::map<std::string, std::string>;

static void set_unless_empty(HeaderValues& headers, const char* name, const std::string& value) {
  if (!value.empty()) headers[name] = value;
}

static std::vector<std::string> take_list(TraefikOptions& options, const std::string& key) {
  std::vector<std::string> items = split_label_list(take_traefik_option(options, key));
  std::erase(items, "");
  return items;
}

// Returns a value without members if the options have nothing about CORS.
static Result<middleware::Cors> take_cors(TraefikOptions& options) {
  middleware::Cors cors{take_list(options, "accesscontrolalloworiginlist"),
                        take_list(options, "accesscontrolalloworiginlistregex")};
  // Traefik 2.2 and earlier have a single origin.
  if (traefik_option(options, "accesscontrolalloworigin") == "*")
    cors.origins.push_back(take_traefik_option(options, "accesscontrolalloworigin"));
  if (cors.origins.size() + cors.origin_regexes.size() > kMaxCorsOrigins)
    return fail(Code::kInvalid, "it has too many origins");
  for (const std::string& origin : cors.origins) TRYV(check_custom_headers({{"origin", origin}}));
  for (const std::string& regex : cors.origin_regexes) TRYV(check_host_regex(regex));
  TRY(cors.adds_vary, take_traefik_flag(options, "addvaryheader"));

  TRY(const bool allows_credentials, take_traefik_flag(options, "accesscontrolallowcredentials"));
  if (allows_credentials) cors.response["access-control-allow-credentials"] = "true";
  cors.preflight = cors.response;
  set_unless_empty(cors.response, "access-control-expose-headers",
                   join(take_list(options, "accesscontrolexposeheaders"), ","));
  set_unless_empty(cors.preflight, "access-control-allow-headers",
                   join(take_list(options, "accesscontrolallowheaders"), ","));
  set_unless_empty(cors.preflight, "access-control-allow-methods",
                   join(take_list(options, "accesscontrolallowmethods"), ","));
  TRY(const int64_t max_age, take_traefik_number(options, "accesscontrolmaxage"));
  if (max_age != 0) cors.preflight["access-control-max-age"] = std::to_string(max_age);
  TRYV(check_custom_headers(cors.preflight));
  TRYV(check_custom_headers(cors.response));
  return cors;
}

static Result<> take_hsts(TraefikOptions& options, middleware::Headers& headers) {
  TRY(const int64_t seconds, take_traefik_number(options, "stsseconds"));
  TRY(const bool has_subdomains, take_traefik_flag(options, "stsincludesubdomains"));
  TRY(const bool preloads, take_traefik_flag(options, "stspreload"));
  TRY(const bool is_forced, take_traefik_flag(options, "forcestsheader"));
  TRY(const bool is_development, take_traefik_flag(options, "isdevelopment"));
  if (seconds == 0 || is_development) return {};
  (is_forced ? headers.response : headers.https_response)["strict-transport-security"] =
      "max-age=" + std::to_string(seconds) + (has_subdomains ? "; includeSubDomains" : "") +
      (preloads ? "; preload" : "");
  return {};
}

static Result<> take_security_headers(TraefikOptions& options, middleware::Headers& headers) {
  struct Switch {
    const char *option, *header, *value;
  };
  static constexpr Switch kSwitches[] = {{"framedeny", "x-frame-options", "DENY"},
                                         {"contenttypenosniff", "x-content-type-options", "nosniff"},
                                         {"browserxssfilter", "x-xss-protection", "1; mode=block"}};
  static constexpr std::pair<const char*, const char*> kValues[] = {
      {"customframeoptionsvalue", "x-frame-options"},
      {"custombrowserxssvalue", "x-xss-protection"},
      {"contentsecuritypolicy", "content-security-policy"},
      {"contentsecuritypolicyreportonly", "content-security-policy-report-only"},
      {"referrerpolicy", "referrer-policy"},
      {"permissionspolicy", "permissions-policy"}};
  for (const Switch& entry : kSwitches) {
    TRY(const bool is_on, take_traefik_flag(options, entry.option));
    if (is_on) headers.response[entry.header] = entry.value;
  }
  for (const auto& [option, header] : kValues)
    set_unless_empty(headers.response, header, take_traefik_option(options, option));
  return take_hsts(options, headers);
}

// Takes the options that only Traefik 2 applies. Traefik 3 accepts and ignores them.
static Result<> take_version_2_options(TraefikOptions& options, const std::string& version,
                                       middleware::Headers& headers, HttpRoute& route) {
  TRY(const bool redirects, take_traefik_flag(options, "sslredirect"));
  TRY(const bool is_temporary, take_traefik_flag(options, "ssltemporaryredirect"));
  TRY(const bool forces_host, take_traefik_flag(options, "sslforcehost"));
  const std::string policy = take_traefik_option(options, "featurepolicy");
  options.erase("sslhost");
  if (version == "v3") return {};
  if (redirects || is_temporary)
    route.middlewares.emplace_back(middleware::RedirectToHttps{.is_permanent = !is_temporary});
  if (forces_host) route.warnings.emplace_back("headers.sslforcehost is ignored");
  set_unless_empty(headers.response, "feature-policy", policy);
  return {};
}

Result<> take_traefik_headers(TraefikOptions& middleware, const std::string& version, HttpRoute& route) {
  TraefikOptions options = take_traefik_options_below(middleware, "headers.");
  TRY(middleware::Cors cors, take_cors(options));
  if (cors != middleware::Cors{}) route.middlewares.emplace_back(std::move(cors));

  middleware::Headers headers{.request = take_traefik_options_below(options, "customrequestheaders.")};
  headers.appends_peer = headers.request.contains("x-forwarded-for");
  TRYV(take_version_2_options(options, version, headers, route));
  TRYV(take_security_headers(options, headers));
  for (const auto& [name, value] : take_traefik_options_below(options, "customresponseheaders.")) {
    headers.response[name] = value;
    headers.https_response.erase(name);
  }
  TRYV(check_custom_headers(headers.request));
  TRYV(check_custom_headers(headers.response));
  route.middlewares.emplace_back(std::move(headers));

  // `panal ingress trust` decides which proxies may name the scheme. Browsers no longer pin keys.
  take_traefik_section(options, "sslproxyheaders");
  for (const char* hint : {"hostsproxyheaders", "publickey"}) options.erase(hint);
  return check_no_traefik_options(options);
}

}  // namespace panal
