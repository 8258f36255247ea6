#include "swarm/http_ingress/traefik_middlewares.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "base/time.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxRealmBytes = 64;
static constexpr size_t kMaxStrippedPrefixes = 32;
static constexpr int kMaxRouterMiddlewares = 32;
static constexpr size_t kMaxCorsOrigins = 64;
static constexpr int kMaxForwardedDepth = 4;
static constexpr size_t kMaxCompressedTypes = 48;

// ---- The middleware "headers": custom headers, security headers and CORS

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

// Takes the options that start with "headers.", and appends their steps to the route.
static Result<> take_traefik_headers(TraefikOptions& middleware, const TraefikInstance& instance,
                                     HttpRoute& route) {
  TraefikOptions options = take_traefik_options_below(middleware, "headers.");
  TRY(middleware::Cors cors, take_cors(options));
  if (cors != middleware::Cors{}) route.middlewares.emplace_back(std::move(cors));

  middleware::Headers headers{.request = take_traefik_options_below(options, "customrequestheaders.")};
  // Guides suggest these two for WebSockets, which the proxy passes on without them.
  for (const auto& [name, value] : {std::pair{"connection", "upgrade"}, std::pair{"upgrade", "websocket"}})
    if (instance.facts().has_version2 && lower(traefik_option(headers.request, name)).contains(value)) {
      headers.request.erase(name);
      route.warnings.push_back(std::string("the custom request header ") + name + " is ignored");
    }
  headers.appends_peer = headers.request.contains("x-forwarded-for");
  TRYV(take_version_2_options(options, instance.rule_syntax(), headers, route));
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

// ---- Redirects and paths

static Result<Middleware> take_redirect_scheme(TraefikOptions& options) {
  if (take_traefik_option(options, "redirectscheme.scheme") != "https")
    return fail(Code::kInvalid, "redirectscheme.scheme must be https");
  middleware::RedirectToHttps redirect;
  if (const std::string port = take_traefik_option(options, "redirectscheme.port"); !port.empty()) {
    TRY(redirect.port, parse_route_port(port));
  }
  TRY(redirect.is_permanent, take_traefik_flag(options, "redirectscheme.permanent"));
  return redirect;
}

static Result<Middleware> take_redirect_regex(TraefikOptions& options) {
  middleware::RedirectRegex redirect{
      .regex = take_traefik_option(options, "redirectregex.regex"),
      .replacement = take_traefik_option(options, "redirectregex.replacement")};
  TRY(redirect.is_permanent, take_traefik_flag(options, "redirectregex.permanent"));
  // The translation serves only as validation here, so its result is discarded.
  TRYV(translate_rewrite(redirect.regex, redirect.replacement));
  return redirect;
}

static Result<Middleware> take_strip_prefix(TraefikOptions& options) {
  TRYV(take_traefik_flag(options, "stripprefix.forceslash"));  // A request's path is never empty anyway.
  middleware::StripPrefix strip;
  for (const std::string& item : split_label_list(take_traefik_option(options, "stripprefix.prefixes"))) {
    TRY(std::string path, parse_route_path(item));
    strip.prefixes.push_back(without_trailing_slash(std::move(path)));
  }
  if (strip.prefixes.empty() || strip.prefixes.size() > kMaxStrippedPrefixes)
    return fail(Code::kInvalid,
                "stripprefix needs 1 to " + std::to_string(kMaxStrippedPrefixes) + " prefixes");
  return strip;
}

static Result<Middleware> take_strip_prefix_regex(TraefikOptions& options) {
  const std::vector<std::string> regexes = take_list(options, "stripprefixregex.regex");
  for (const std::string& regex : regexes) TRYV(check_route_regex(regex));
  middleware::StripPrefix strip{{}, join(regexes, "|")};
  TRYV(translate_prefix(strip.regex));
  return strip;
}

static Result<Middleware> take_add_prefix(TraefikOptions& options) {
  TRY(std::string path, parse_route_path(take_traefik_option(options, "addprefix.prefix")));
  path = without_trailing_slash(std::move(path));
  return middleware::AddPrefix{path == "/" ? "" : path};
}

static Result<Middleware> take_replace_path(const std::string& type, TraefikOptions& options) {
  middleware::ReplacePath replace{"^.*$", take_traefik_option(options, "replacepath.path")};
  if (type == "replacepathregex")
    replace = {take_traefik_option(options, type + ".regex"),
               take_traefik_option(options, type + ".replacement")};
  if (replace.replacement.find_first_of("?#") != std::string::npos)
    return fail(Code::kInvalid, "a new path cannot have a query or a fragment");
  TRYV(translate_rewrite(replace.regex, replace.replacement));
  return replace;
}

// ---- Restrictions

static Result<Middleware> take_allow_list(const std::string& type, TraefikOptions& options,
                                          const TraefikInstance& instance) {
  TRY(auto list, parse_allow_list(take_traefik_option(options, type + ".sourcerange")));
  list.checks_peer = instance.is_known();
  TRY(const int64_t depth, take_traefik_number(options, type + ".ipstrategy.depth"));
  if (depth < 0 || depth > kMaxForwardedDepth)
    return fail(Code::kInvalid, "ipstrategy.depth must be from 0 to " + std::to_string(kMaxForwardedDepth));
  list.depth = static_cast<int>(depth);
  if (depth > 0) options.erase(type + ".ipstrategy.excludedips");  // Traefik ignores them, too.
  return list;
}

static Result<Middleware> take_basic_auth(TraefikOptions& options, const TraefikInstance& instance) {
  std::vector<std::string> entries = split(take_traefik_option(options, "basicauth.users"), ',');
  if (const std::string path = take_traefik_option(options, "basicauth.usersfile"); !path.empty()) {
    if (!instance.facts().password_files.contains(path))
      return fail(Code::kInvalid, "basicauth.usersfile " + quote_label_text(path) +
                                      " was not imported from Traefik: use basicauth.users");
    std::ranges::move(split(instance.facts().password_files.at(path), '\n'), std::back_inserter(entries));
  }
  middleware::BasicAuth auth;
  TRY(auth.users, parse_password_entries(entries));
  TRY(auth.removes_header, take_traefik_flag(options, "basicauth.removeheader"));
  TRY(const auto user_headers, parse_header_names(take_traefik_option(options, "basicauth.headerfield")));
  if (!user_headers.empty()) auth.user_header = user_headers.front();
  if (std::string realm = take_traefik_option(options, "basicauth.realm"); !realm.empty())
    auth.realm = std::move(realm);
  if (auth.realm.size() > kMaxRealmBytes || !is_alphanumeric_or(auth.realm, " ._-"))
    return fail(Code::kInvalid, "basicauth.realm may have up to 64 letters, digits, spaces, dots and dashes");
  return auth;
}

static Result<Middleware> take_forward_auth(TraefikOptions& all, const TraefikInstance& instance,
                                            std::vector<std::string>& warnings) {
  TraefikOptions options = take_traefik_options_below(all, "forwardauth.");
  TRY(middleware::ForwardAuth auth, parse_auth_address(take_traefik_option(options, "address")));
  TRY(const bool skips_verification, take_traefik_flag(options, "tls.insecureskipverify"));
  if (skips_verification && auth.protocol == RouteProtocol::kVerifiedHttps)
    auth.protocol = RouteProtocol::kHttps;
  if (options.contains("tls.ca"))
    return fail(
        Code::kInvalid,
        "forwardauth.tls.ca is not supported: remove it, and add that CA to the trusted CAs of each node");
  // A user who is no admin can only write a name without a dot.
  auth.names_site = auth.protocol == RouteProtocol::kVerifiedHttps && auth.port == 443 &&
                    auth.authority.contains('.') && instance.facts().has_version2;
  TRY(auth.request_headers, parse_header_names(take_traefik_option(options, "authrequestheaders")));
  TRY(auth.response_headers, parse_header_names(take_traefik_option(options, "authresponseheaders")));
  if (const std::string regex = take_traefik_option(options, "authresponseheadersregex"); !regex.empty()) {
    if (!regex.starts_with('^') || regex.size() > kMaxRealmBytes || !is_alphanumeric_or(regex.substr(1), "-"))
      return fail(Code::kInvalid,
                  "forwardauth.authresponseheadersregex is supported only as a prefix such as ^X-Auth-");
    auth.response_headers.push_back(lower(regex.substr(1)) + "*");
  }
  TRY(auth.keeps_method, take_traefik_flag(options, "preserverequestmethod"));
  auth.sign_in_url = take_traefik_option(options, "authsigninurl");
  TRYV(check_custom_headers({{"location", auth.sign_in_url}}));
  if (options.erase("addauthcookiestoresponse"))
    warnings.emplace_back("forwardauth.addauthcookiestoresponse is ignored");
  // The proxy always describes the request itself, and passes the response on as it is.
  for (const char* hint :
       {"trustforwardheader", "preservelocationheader", "headerfield", "maxresponsebodysize", "maxbodysize"})
    options.erase(hint);
  TRYV(check_no_traefik_options(options));
  return auth;
}

static Result<> take_rate_limit(TraefikOptions& options, HttpRoute& route) {
  TRY(const int64_t average, take_traefik_number(options, "ratelimit.average"));
  TRY(const int64_t burst, take_traefik_number(options, "ratelimit.burst"));
  std::string period = take_traefik_option(options, "ratelimit.period");
  if (parse_int(period)) period += "s";
  const auto duration = parse_duration(period.empty() ? "1s" : period);
  if (!duration) return fail(Code::kInvalid, "invalid ratelimit.period " + quote_label_text(period));
  if (!take_traefik_options_below(options, "ratelimit.").empty())
    route.warnings.emplace_back("ratelimit counts the requests of each client address, on each node");
  options.erase("ratelimit");
  if (average == 0) return {};  // That means no limit.
  TRY(const auto limit, make_rate_limit(average, *duration == 0s ? 1000 : *duration / 1ms, burst));
  if (has_step<middleware::RateLimit>(route))
    route.warnings.emplace_back("only the first ratelimit applies");
  else
    route.middlewares.emplace_back(limit);
  return {};
}

static Result<> take_buffering(TraefikOptions& options, HttpRoute& route) {
  TRY(const int64_t size_bytes, take_traefik_number(options, "buffering.maxrequestbodybytes"));
  take_traefik_section(options, "buffering");
  if (size_bytes <= 0) return {};
  route.middlewares.emplace_back(middleware::BodyLimit{size_bytes});
  route.warnings.emplace_back("buffering.maxrequestbodybytes does not limit a body without a Content-Length");
  return {};
}

// ---- Compression

static std::vector<std::string> take_content_types(TraefikOptions& options, const std::string& key) {
  std::vector<std::string> types = take_list(options, key);
  for (std::string& type : types) type = lower(trim(type.substr(0, type.find(';'))));
  std::erase_if(types, [](const std::string& type) {
    return !type.contains('/') || !is_alphanumeric_or(type, "/+.-_");
  });
  return types;
}

static Result<Middleware> take_compress(TraefikOptions& options) {
  TraefikOptions own = options;
  if (!take_traefik_section(options, "compress")) return fail(Code::kInvalid, "compress must be true");
  std::vector<std::string> types = take_content_types(own, "compress.includedcontenttypes");
  if (types.empty())
    types = {"text/html",
             "text/plain",
             "text/css",
             "text/javascript",
             "text/xml",
             "text/csv",
             "application/javascript",
             "application/json",
             "application/xml",
             "application/wasm",
             "image/svg+xml"};
  // HAProxy compares only the start of a type.
  for (const std::string& excluded : take_content_types(own, "compress.excludedcontenttypes"))
    std::erase_if(types, [&excluded](const std::string& type) { return excluded.starts_with(type); });
  types.resize(std::min(types.size(), kMaxCompressedTypes));
  return middleware::Compress{std::move(types)};
}

// ---- Selecting the type

static Result<Middleware> take_single_step(const std::string& type, TraefikOptions& options,
                                           const TraefikInstance& instance, HttpRoute& route) {
  if (type == "redirectscheme") return take_redirect_scheme(options);
  if (type == "redirectregex") return take_redirect_regex(options);
  if (type == "stripprefix") return take_strip_prefix(options);
  if (type == "stripprefixregex") return take_strip_prefix_regex(options);
  if (type == "addprefix") return take_add_prefix(options);
  if (type == "replacepath" || type == "replacepathregex") return take_replace_path(type, options);
  if (type == "basicauth") return take_basic_auth(options, instance);
  if (type == "forwardauth") return take_forward_auth(options, instance, route.warnings);
  // The second name is that of Traefik 2.
  if (type == "ipallowlist" || type == "ipwhitelist") return take_allow_list(type, options, instance);
  if (type == "compress") return take_compress(options);
  return fail(Code::kInvalid, "the type " + quote_label_text(type) + " is not supported");
}

static Result<> take_middleware(TraefikOptions& options, const TraefikInstance& instance, HttpRoute& route) {
  // The proxy always retries a connection, and never changes a content type.
  constexpr std::array kRedundant = {"contenttype", "retry"};
  constexpr std::array kHarmless = {"circuitbreaker", "errors", "grpcweb", "inflightreq",
                                    "passtlsclientcert"};
  // Each key starts with the middleware's type. Keys of a second type are left over for the caller to reject.
  const std::string first = options.empty() ? "" : options.begin()->first;
  const std::string type = first.substr(0, first.find('.'));
  if (type == "headers") return take_traefik_headers(options, instance, route);
  if (type == "ratelimit") return take_rate_limit(options, route);
  if (type == "buffering") return take_buffering(options, route);
  if (std::ranges::count(kHarmless, type))
    route.warnings.push_back("the middleware type " + type + " is ignored");
  if (std::ranges::count(kHarmless, type) || std::ranges::count(kRedundant, type)) {
    take_traefik_section(options, type);
    return {};
  }
  TRY(Middleware step, take_single_step(type, options, instance, route));
  route.middlewares.push_back(std::move(step));
  return {};
}

static void allow_auth_upstream(const TraefikInstance& instance, Middleware& step) {
  auto& auth = std::get<middleware::ForwardAuth>(step);
  auth.upstream_host =
      instance.upstream_host(auth.authority.substr(0, auth.authority.find(':'))).value_or("");
}

// ---- References

std::string referenced_name(const std::string& reference) {
  std::string name = lower(reference);
  if (name.ends_with("@docker") || name.ends_with("@swarm")) name.erase(name.rfind('@'));
  return name;
}

void TraefikMiddlewares::add(const TraefikLabels& labels) {
  for (const auto& [name, options] : labels.middlewares)
    if (const auto [known, is_new] = definitions_.emplace(name, options); !is_new && known->second != options)
      known->second.reset();
}

Result<TraefikOptions> TraefikMiddlewares::find(const std::string& reference,
                                                const TraefikLabels& own) const {
  const std::string name = referenced_name(reference);
  if (name.ends_with("@file")) {
    const auto& files = instance_.files().middlewares;
    const auto definition = files.find(name.substr(0, name.rfind('@')));
    if (definition == files.end())
      return fail(Code::kInvalid, "no imported file defines it: run `panal ingress traefik on --file FILE`");
    TraefikOptions options = definition->second;
    if (options.contains("chain.middlewares"))
      options["chain.middlewares"] = qualify_file_references(options["chain.middlewares"]);
    return options;
  }
  if (own.middlewares.contains(name)) return own.middlewares.at(name);
  if (const auto definition = definitions_.find(name); definition != definitions_.end()) {
    const std::optional<TraefikOptions>& options = definition->second;
    if (!options) return fail(Code::kInvalid, "it has several definitions that differ");
    return *options;
  }
  if (instance_.own_labels().middlewares.contains(name)) return instance_.own_labels().middlewares.at(name);
  return fail(Code::kInvalid, "no label defines it");
}

Result<> TraefikMiddlewares::apply_list(const std::string& references, const TraefikLabels& own, int& budget,
                                        HttpRoute& route) const {
  const auto apply_one = [&](const std::string& reference) -> Result<> {
    TRY(TraefikOptions options, find(reference, own));
    const bool is_stored_auth =
        options.contains("forwardauth.address") && referenced_name(reference).ends_with("@file");
    TRYV(options.contains("chain.middlewares")
             ? apply_list(take_traefik_option(options, "chain.middlewares"), own, budget, route)
             : take_middleware(options, instance_, route));
    // Only an admin writes the files, so only their address may be that of any server.
    if (is_stored_auth && options.empty()) allow_auth_upstream(instance_, route.middlewares.back());
    return check_no_traefik_options(options);
  };
  for (const std::string& reference : split_label_list(references)) {
    if (reference.empty()) continue;
    if (--budget < 0) return fail(Code::kInvalid, "it has too many middlewares, or a chain contains itself");
    const auto applied = apply_one(reference);
    if (!applied)
      return budget < 0 ? applied : fail(wrap("middleware " + quote_label_text(reference), applied.error()));
  }
  return {};
}

Result<> TraefikMiddlewares::apply(const std::string& references, const TraefikLabels& own,
                                   HttpRoute& route) const {
  int budget = kMaxRouterMiddlewares;
  return apply_list(references, own, budget, route);
}

}  // namespace panal
