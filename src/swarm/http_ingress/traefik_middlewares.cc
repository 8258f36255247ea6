#include "swarm/http_ingress/traefik_middlewares.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "swarm/http_ingress/redirect_regex.h"
#include "swarm/http_ingress/values.h"

namespace panal {

// HAProxy reserves a fixed part of each buffer for the headers that it adds.
static constexpr size_t kMaxCustomHeaderBytes = 2048;
static constexpr size_t kMaxRealmBytes = 64;
static constexpr size_t kMaxStrippedPrefixes = 32;

std::string take_traefik_option(TraefikOptions& options, const std::string& key) {
  const auto option = options.extract(key);
  return option ? option.mapped() : "";
}

Result<bool> take_traefik_flag(TraefikOptions& options, const std::string& key) {
  if (!options.contains(key)) return false;
  const auto flag = parse_bool(take_traefik_option(options, key));
  if (!flag) return fail(Code::kInvalid, key + " must be true or false");
  return *flag;
}

Result<> check_no_traefik_options(const TraefikOptions& options) {
  if (options.empty()) return {};
  return fail(Code::kInvalid, "the option " + quote_label_text(options.begin()->first) + " is not supported");
}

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
  TRYV(translate_redirect_regex(redirect));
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

static Result<Middleware> take_basic_auth(TraefikOptions& options) {
  if (options.contains("basicauth.usersfile"))
    return fail(Code::kInvalid, "basicauth.usersfile is not supported: use basicauth.users");
  middleware::BasicAuth auth;
  TRY(auth.users, parse_password_entries(split(take_traefik_option(options, "basicauth.users"), ',')));
  TRY(auth.removes_header, take_traefik_flag(options, "basicauth.removeheader"));
  if (std::string realm = take_traefik_option(options, "basicauth.realm"); !realm.empty())
    auth.realm = std::move(realm);
  if (auth.realm.size() > kMaxRealmBytes || !is_alphanumeric_or(auth.realm, " ._-"))
    return fail(Code::kInvalid, "basicauth.realm may have up to 64 letters, digits, spaces, dots and dashes");
  return auth;
}

static Result<> check_custom_header(const std::string& name, const std::string& value) {
  // These describe the message's framing or its connection, which the proxy manages.
  constexpr std::array kManaged = {"connection", "content-length",    "keep-alive",
                                   "te",         "transfer-encoding", "upgrade"};
  if (name.empty() || !is_alphanumeric_or(name, "-_") || name.starts_with('-') ||
      std::ranges::count(kManaged, name))
    return fail(Code::kInvalid, "the header " + quote_label_text(name) + " cannot be changed");
  if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return fail(Code::kInvalid,
                "the value of the header " + quote_label_text(name) + " has a control character");
  return {};
}

// Takes the options whose keys consist of `prefix` and a header's name.
static Result<std::map<std::string, std::string>> take_header_list(TraefikOptions& options,
                                                                   const std::string& prefix) {
  std::map<std::string, std::string> headers;
  size_t size_bytes = 0;
  for (auto it = options.lower_bound(prefix); it != options.end() && it->first.starts_with(prefix);
       it = options.erase(it)) {
    const std::string name = it->first.substr(prefix.size());
    TRYV(check_custom_header(name, it->second));
    size_bytes += name.size() + it->second.size();
    headers[name] = it->second;
  }
  if (size_bytes > kMaxCustomHeaderBytes)
    return fail(Code::kInvalid,
                "the custom headers exceed " + std::to_string(kMaxCustomHeaderBytes) + " bytes");
  return headers;
}

static Result<Middleware> take_middleware(const std::string& type, TraefikOptions& options) {
  if (type == "redirectscheme") return take_redirect_scheme(options);
  if (type == "redirectregex") return take_redirect_regex(options);
  if (type == "stripprefix") return take_strip_prefix(options);
  if (type == "addprefix") return take_add_prefix(options);
  if (type == "basicauth") return take_basic_auth(options);
  if (type == "ipallowlist" || type == "ipwhitelist") {  // The second name is that of Traefik 2.
    TRY(auto list, parse_allow_list(take_traefik_option(options, type + ".sourcerange")));
    return list;
  }
  if (type == "headers") {
    middleware::Headers headers;
    TRY(headers.request, take_header_list(options, "headers.customrequestheaders."));
    TRY(headers.response, take_header_list(options, "headers.customresponseheaders."));
    return headers;
  }
  if (type != "compress")
    return fail(Code::kInvalid, "the type " + quote_label_text(type) + " is not supported");
  // This middleware needs no options, so the label compress=true may declare it. Only false is rejected.
  if (!parse_bool(take_traefik_option(options, "compress")).value_or(true))
    return fail(Code::kInvalid, "compress must be true");
  options.erase("compress.minresponsebodybytes");  // It only tunes the compression.
  return middleware::Compress{};
}

Result<Middleware> parse_traefik_middleware(TraefikOptions options) {
  // Each key starts with the middleware's type. Keys of a second type are left over and fail the check below.
  const std::string first = options.empty() ? "" : options.begin()->first;
  TRY(Middleware step, take_middleware(first.substr(0, first.find('.')), options));
  TRYV(check_no_traefik_options(options));
  return step;
}

}  // namespace panal
