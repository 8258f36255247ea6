#include "swarm/http_ingress/traefik_middlewares.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "base/time.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/traefik_headers.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr size_t kMaxRealmBytes = 64;
static constexpr size_t kMaxStrippedPrefixes = 32;
static constexpr int kMaxRouterMiddlewares = 32;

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

static Result<Middleware> take_basic_auth(TraefikOptions& options, const TraefikInstance& instance) {
  std::vector<std::string> entries = split(take_traefik_option(options, "basicauth.users"), ',');
  if (const std::string path = take_traefik_option(options, "basicauth.usersfile"); !path.empty()) {
    if (!instance.options().contains("file:" + path))
      return fail(Code::kInvalid, "basicauth.usersfile " + quote_label_text(path) +
                                      " was not imported from Traefik: use basicauth.users");
    std::ranges::move(split(instance.options().at("file:" + path), '\n'), std::back_inserter(entries));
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

static Result<Middleware> take_forward_auth(TraefikOptions& all, std::vector<std::string>& warnings) {
  TraefikOptions options = take_traefik_options_below(all, "forwardauth.");
  TRY(middleware::ForwardAuth auth, parse_auth_address(take_traefik_option(options, "address")));
  TRY(const bool skips_verification, take_traefik_flag(options, "tls.insecureskipverify"));
  if (auth.protocol == RouteProtocol::kHttps && !skips_verification)
    return fail(Code::kInvalid,
                "forwardauth cannot verify a certificate: use the service's own name and port, as in "
                "http://authelia:9091");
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
  if (size_bytes > 0) route.middlewares.emplace_back(middleware::BodyLimit{size_bytes});
  return {};
}

// ---- Selecting the type

static Result<Middleware> take_single_step(const std::string& type, TraefikOptions& options,
                                           const TraefikInstance& instance, HttpRoute& route) {
  if (type == "redirectscheme") return take_redirect_scheme(options);
  if (type == "redirectregex") return take_redirect_regex(options);
  if (type == "stripprefix") return take_strip_prefix(options);
  if (type == "addprefix") return take_add_prefix(options);
  if (type == "replacepath" || type == "replacepathregex") return take_replace_path(type, options);
  if (type == "basicauth") return take_basic_auth(options, instance);
  if (type == "forwardauth") return take_forward_auth(options, route.warnings);
  if (type == "ipallowlist" || type == "ipwhitelist") {  // The second name is that of Traefik 2.
    TRY(auto list, parse_allow_list(take_traefik_option(options, type + ".sourcerange")));
    list.checks_peer = instance.is_known();
    return list;
  }
  if (type != "compress")
    return fail(Code::kInvalid, "the type " + quote_label_text(type) + " is not supported");
  if (!take_traefik_section(options, type)) return fail(Code::kInvalid, "compress must be true");
  return middleware::Compress{};
}

static Result<> take_middleware(TraefikOptions& options, const TraefikInstance& instance, HttpRoute& route) {
  // The proxy always retries a connection, and never changes a content type.
  constexpr std::array kRedundant = {"contenttype", "retry"};
  constexpr std::array kHarmless = {"circuitbreaker", "errors", "grpcweb", "inflightreq",
                                    "passtlsclientcert"};
  // Each key starts with the middleware's type. Keys of a second type are left over for the caller to reject.
  const std::string first = options.empty() ? "" : options.begin()->first;
  const std::string type = first.substr(0, first.find('.'));
  if (type == "headers") return take_traefik_headers(options, instance.rule_syntax(), route);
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
    TRYV(options.contains("chain.middlewares")
             ? apply_list(take_traefik_option(options, "chain.middlewares"), own, budget, route)
             : take_middleware(options, instance_, route));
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
