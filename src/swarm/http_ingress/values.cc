#include "swarm/http_ingress/values.h"

#include <algorithm>

#include "base/text.h"
#include "network/ipv4.h"
#include "network/subnet.h"

namespace panal {

static constexpr size_t kMaxQuotedBytes = 80;
static constexpr size_t kMaxRouteHostBytes = 240;  // The host is part of a file name.
static constexpr size_t kMaxHostLabelBytes = 63;
static constexpr size_t kMaxRoutePathBytes = 512;
static constexpr size_t kMaxAllowedSubnets = 1024;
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

// Returns why HAProxy cannot use the hash, or an empty string.
static std::string password_hash_problem(const std::string& hash) {
  constexpr size_t kBcryptBytes = 60;
  constexpr size_t kMaxHashBytes = 128;
  constexpr std::string_view kRounds = "rounds=";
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
    const auto rounds = parts[2].starts_with(kRounds) ? parse_int(parts[2].substr(kRounds.size())) : 0;
    return rounds && *rounds <= kMaxShaRounds ? ""
                                              : "has more than " + std::to_string(kMaxShaRounds) + " rounds";
  }
  if (method == "1") return "";
  return method == "apr1" ? "is an $apr1$ hash, which is not supported" : "is not a bcrypt or SHA-crypt hash";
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
  if (source.networks.empty())
    return fail(Code::kInvalid, source.name +
                                    " has no network that the proxy can join: the networks host and none "
                                    "have no routes, and any other service joins one with its next update");
  return source.networks.front().id;
}

}  // namespace panal
