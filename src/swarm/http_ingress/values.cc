#include "swarm/http_ingress/values.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "network/ipv4.h"
#include "network/subnet.h"

namespace panal {

static constexpr size_t kMaxQuotedBytes = 80;
static constexpr size_t kMaxRouteHostBytes = 240;  // The host is part of a file name.
static constexpr size_t kMaxHostLabelBytes = 63;
static constexpr size_t kMaxRoutePathBytes = 512;
static constexpr size_t kMaxAllowedSubnets = 1024;
static constexpr size_t kMaxUrlBytes = 1024;
// HAProxy reserves a fixed part of each buffer for the headers that it adds.
static constexpr size_t kMaxCustomHeaderBytes = 4096;
// HAProxy computes hashes on its event loop: one for each user at a reload, and one for each wrong password.
static constexpr size_t kMaxPasswordUsers = 256;
static constexpr int64_t kMaxBcryptCost = 12;
static constexpr int64_t kMaxShaRounds = 100'000;

bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || others.contains(c);
  });
}

std::string quote_label_text(std::string_view text) {
  std::string out(text.substr(0, kMaxQuotedBytes));
  std::ranges::replace_if(out, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return "\"" + out + (text.size() > kMaxQuotedBytes ? "...\"" : "\"");
}

std::vector<std::string> split_label_list(std::string_view text) {
  std::vector<std::string> items = split(text, ',');
  for (std::string& item : items) item = std::string(trim(item));
  return items;
}

// ---- Hosts, paths and addresses

Result<std::string> parse_route_host(std::string_view text) {
  const auto invalid = [text](const std::string& reason) {
    return fail(Code::kInvalid, "invalid host " + quote_label_text(text) + ": " + reason);
  };
  std::string host = lower(text);
  if (host.ends_with('.')) host.pop_back();
  if (host.empty()) return invalid("it is empty");
  if (host.size() > kMaxRouteHostBytes) return invalid("it is too long");
  if (host.contains(':')) return invalid("omit the scheme and the port");

  const std::string name = host.starts_with("*.") ? host.substr(2) : host;
  if (name.contains('*')) return invalid("a wildcard must have the form *.example.org");
  if (!is_alphanumeric_or(name, "-_."))
    return invalid("use letters, digits, dashes and dots, and Punycode for other characters");
  if (name.empty() || name.ends_with('.')) return invalid("it is not a DNS name");
  for (const std::string& label : split(name, '.'))
    if (label.empty() || label.size() > kMaxHostLabelBytes || label.starts_with('-') || label.ends_with('-'))
      return invalid("it is not a DNS name");
  return host;
}

bool is_address_host(const std::string& host) { return parse_ip4(host).has_value(); }

bool is_private_host(const std::string& host) {
  constexpr std::array kSuffixes = {".home.arpa", ".internal",    ".lan",
                                    ".local",     ".localdomain", ".localhost"};
  return !host.contains('.') ||
         std::ranges::any_of(kSuffixes, [&host](const char* suffix) { return host.ends_with(suffix); });
}

Result<std::string> parse_route_path(std::string_view text) {
  const auto invalid = [text](const std::string& reason) {
    return fail(Code::kInvalid, "invalid path " + quote_label_text(text) + ": " + reason);
  };
  if (!text.starts_with('/')) return invalid("it must start with a slash");
  if (text.size() > kMaxRoutePathBytes) return invalid("it is too long");
  if (text.contains('*')) return invalid("a path matches everything below it, so omit the *");
  if (!is_alphanumeric_or(text, "/-._~@:+=!$&")) return invalid("use letters, digits and /-._~@:+=!$&");
  // The added slash lets the search find a dot segment at the end, too.
  const std::string closed = std::string(text) + "/";
  if (text.contains("//") || closed.contains("/./") || closed.contains("/../"))
    return invalid("it has an empty segment or a dot segment");
  return std::string(text);
}

std::string without_trailing_slash(std::string path) {
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

Result<uint16_t> parse_route_port(std::string_view text) {
  const auto port = parse_int(text);
  if (!port || *port < 1 || *port > UINT16_MAX)
    return fail(Code::kInvalid, "invalid port " + quote_label_text(text) + ": use a number from 1 to 65535");
  return static_cast<uint16_t>(*port);
}

Result<middleware::AllowList> parse_allow_list(std::string_view text) {
  middleware::AllowList list;
  for (const std::string& item : split_label_list(text)) {
    const std::string single_host = is_ipv6_address(item) ? "/128" : "/32";
    const auto subnet = is_alphanumeric_or(item, ".:/")
                            ? parse_subnet(item.contains('/') ? item : item + single_host)
                            : std::nullopt;
    if (!subnet) return fail(Code::kInvalid, "invalid address or subnet " + quote_label_text(item));
    list.subnets.push_back(format_subnet(*subnet));
  }
  if (list.subnets.empty() || list.subnets.size() > kMaxAllowedSubnets)
    return fail(Code::kInvalid, "an allowlist needs 1 to " + std::to_string(kMaxAllowedSubnets) + " subnets");
  return list;
}

// ---- Passwords

bool is_apache_hash(const std::string& hash) {
  return hash.starts_with("$apr1$") || hash.starts_with("{SHA}");
}

static constexpr std::string_view kShaRoundsPrefix = "rounds=";

int64_t password_check_ms(const std::string& hash) {
  constexpr int64_t kBcryptRoundsPerMs = 16, kShaRoundsPerMs = 1000, kDefaultMs = 5;
  const std::vector<std::string> parts = split(hash, '$');
  if (parts.size() < 4) return kDefaultMs;
  if (parts[1].starts_with('2'))
    return std::max(kDefaultMs,
                    (int64_t{1} << std::clamp<int64_t>(parse_int(parts[2]).value_or(0), 0, kMaxBcryptCost)) /
                        kBcryptRoundsPerMs);
  if (!parts[2].starts_with(kShaRoundsPrefix)) return kDefaultMs;
  return std::max(kDefaultMs,
                  parse_int(parts[2].substr(kShaRoundsPrefix.size())).value_or(0) / kShaRoundsPerMs);
}

// Returns why HAProxy cannot use the hash, or an empty string.
static std::string password_hash_problem(const std::string& hash) {
  constexpr size_t kBcryptBytes = 60;
  constexpr size_t kMaxHashBytes = 128;
  constexpr size_t kApr1DigestBytes = 22, kSha1HashBytes = 33;
  if (hash.starts_with("{SHA}") && hash.size() == kSha1HashBytes && is_alphanumeric_or(hash.substr(5), "+/="))
    return "";
  const std::vector<std::string> parts = split(hash, '$');  // "", the method, its parameters, the digest
  const bool is_crypt = parts.size() >= 4 && parts[0].empty() && !parts.back().empty() &&
                        hash.size() <= kMaxHashBytes && is_alphanumeric_or(hash, "./$=");
  // The methods of crypt(3) are 2a, 2b and 2y for bcrypt, 5 for SHA-256, 6 for SHA-512 and 1 for MD5.
  const std::string method = is_crypt ? parts[1] : "";
  if ((method == "2a" || method == "2b" || method == "2y") && hash.size() == kBcryptBytes) {
    const auto cost = parse_int(parts[2]);
    return cost && *cost <= kMaxBcryptCost ? "" : "has a bcrypt cost above " + std::to_string(kMaxBcryptCost);
  }
  if (method == "5" || method == "6") {
    const auto rounds =
        parts[2].starts_with(kShaRoundsPrefix) ? parse_int(parts[2].substr(kShaRoundsPrefix.size())) : 0;
    return rounds && *rounds <= kMaxShaRounds ? ""
                                              : "has more than " + std::to_string(kMaxShaRounds) + " rounds";
  }
  if (method == "1" || (method == "apr1" && parts.size() == 4 && parts[3].size() == kApr1DigestBytes))
    return "";
  return "is not a complete bcrypt, SHA or MD5 hash";
}

Result<std::map<std::string, std::string>> parse_password_entries(const std::vector<std::string>& entries) {
  constexpr size_t kMaxUserBytes = 128;
  std::map<std::string, std::string> users;
  for (const std::string& untrimmed : entries) {
    const std::string entry(trim(untrimmed));
    if (entry.empty() || entry.starts_with('#')) continue;
    const size_t colon = entry.find(':');
    const std::string user = entry.substr(0, colon);
    if (colon == std::string::npos || user.empty() || user.size() > kMaxUserBytes ||
        !is_alphanumeric_or(user, "._@+-"))
      return fail(Code::kInvalid,
                  "expected entries of the form USER:HASH, with letters, digits and ._@+- in user names");
    const std::string hash = entry.substr(colon + 1);
    if (const std::string problem = password_hash_problem(hash); !problem.empty())
      return fail(Code::kInvalid,
                  "the password of user " + user + " " + problem + ": create it with htpasswd -B");
    users.emplace(user, hash);
  }
  if (users.empty() || users.size() > kMaxPasswordUsers)
    return fail(Code::kInvalid, "expected 1 to " + std::to_string(kMaxPasswordUsers) + " users");
  return users;
}

// ---- Middlewares

static Result<> check_header_name(const std::string& name) {
  // These describe the message's framing or its connection, which the proxy manages.
  constexpr std::array kManaged = {"connection", "content-length",    "keep-alive",
                                   "te",         "transfer-encoding", "upgrade"};
  if (name.empty() || !is_alphanumeric_or(name, "-_") || name.starts_with('-') ||
      std::ranges::count(kManaged, name))
    return fail(Code::kInvalid, "the header " + quote_label_text(name) + " cannot be changed");
  return {};
}

Result<> check_custom_headers(const std::map<std::string, std::string>& headers) {
  size_t size_bytes = 0;
  for (const auto& [name, value] : headers) {
    TRYV(check_header_name(name));
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
      return fail(Code::kInvalid,
                  "the value of the header " + quote_label_text(name) + " has a control character");
    size_bytes += name.size() + value.size();
  }
  if (size_bytes > kMaxCustomHeaderBytes)
    return fail(Code::kInvalid,
                "the custom headers exceed " + std::to_string(kMaxCustomHeaderBytes) + " bytes");
  return {};
}

Result<std::vector<std::string>> parse_header_names(std::string_view text) {
  if (text.size() > kMaxCustomHeaderBytes) return fail(Code::kInvalid, "the list of headers is too long");
  std::vector<std::string> names = split_label_list(lower(text));
  std::erase(names, "");
  for (const std::string& name : names) TRYV(check_header_name(name));
  return names;
}

Result<middleware::ForwardAuth> parse_auth_address(std::string_view url) {
  const std::map<std::string_view, RouteProtocol> schemes = {{"http", RouteProtocol::kHttp1},
                                                             {"https", RouteProtocol::kVerifiedHttps},
                                                             {"https+insecure", RouteProtocol::kHttps}};
  const auto scheme = schemes.find(url.substr(0, url.find("://")));
  if (scheme == schemes.end() || !url.contains("://") || url.size() > kMaxUrlBytes ||
      !is_alphanumeric_or(url, "-._~:/?@!$&*+,;=%"))
    return fail(Code::kInvalid, "invalid address " + quote_label_text(url) +
                                    ": write a URL such as http://authelia:9091/api/authz/forward-auth");
  url.remove_prefix(url.find("//") + 2);
  const size_t end = std::min(url.size(), url.find_first_of("/?"));
  middleware::ForwardAuth auth{
      .authority = lower(url.substr(0, end)),
      .target = std::string(url.substr(end)),
      .port = static_cast<uint16_t>(scheme->second == RouteProtocol::kHttp1 ? 80 : 443),
      .protocol = scheme->second};
  if (!auth.target.starts_with('/')) auth.target.insert(0, "/");
  const size_t colon = auth.authority.find(':');
  TRYV(parse_route_host(auth.authority.substr(0, colon)));
  if (colon != std::string::npos) {
    TRY(auth.port, parse_route_port(auth.authority.substr(colon + 1)));
  }
  return auth;
}

// HAProxy counts in a sliding window, which lasts as long as a token bucket takes to fill.
Result<middleware::RateLimit> make_rate_limit(int64_t average, int64_t period_ms, int64_t burst) {
  constexpr int64_t kMaxRequests = 1'000'000, kMinWindowMs = 1000, kMaxWindowMs = 86'400'000;
  if (average < 1 || average > kMaxRequests || burst > kMaxRequests || period_ms < 1 ||
      period_ms > kMaxWindowMs)
    return fail(Code::kInvalid, "a rate limit needs 1 to 1000000 requests in a period of at most a day");
  const int64_t window_ms =
      std::clamp(std::max<int64_t>(burst, 1) * period_ms / average, kMinWindowMs, kMaxWindowMs);
  return middleware::RateLimit{std::max({int64_t{1}, burst, average * window_ms / period_ms}), window_ms};
}

// ---- Routes

// Replaces every unusual byte with an underscore and its hexadecimal code, so different texts stay different.
static std::string encode_route_id(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view byte = text.substr(i, 1);
    out += is_alphanumeric_or(byte, ".-") ? std::string(byte) : "_" + hex(byte);
  }
  return out;
}

HttpRoute new_route(const RouteSource& source, const std::string& label) {
  return {.id = encode_route_id(source.id) + "__" + encode_route_id(label),
          .source_id = source.id,
          .source_name = source.name,
          .label = label};
}

RouteTls default_route_tls(const IngressSettings& settings) {
  return settings.acme.is_enabled() ? RouteTls::kAcme : RouteTls::kInternal;
}

const RouteNetwork* find_route_network(const RouteSource& source, const std::string& name) {
  for (const RouteNetwork& network : source.networks)
    if (network.id == name || network.name == name) return &network;
  for (const RouteNetwork& network : source.networks)
    if (network.name.ends_with("_" + name)) return &network;
  return nullptr;
}

Result<std::string> default_route_network(const RouteSource& source) {
  if (source.uses_host_network) return kHostRouteNetwork;
  if (source.networks.empty())
    return fail(Code::kInvalid, source.name +
                                    " has no network that the proxy can join: the network none "
                                    "has no routes, and any other service joins one with its next update");
  return source.networks.front().id;
}

}  // namespace panal
