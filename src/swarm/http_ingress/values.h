// Parses the values that Panal's and Traefik's routing labels have in common. Each function accepts only a
// small set of characters, and returns the canonical form or an error for the user. This code does no I/O.
#pragma once
#include <string_view>

#include "base/result.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Returns true if `text` has only ASCII letters, digits and the characters in `others`.
bool is_alphanumeric_or(std::string_view text, std::string_view others);
// Quotes label text for a message. It shortens the text and replaces its control characters.
std::string quote_label_text(std::string_view text);
// Splits a comma-separated list, and trims its items.
std::vector<std::string> split_label_list(std::string_view text);

// Accepts a DNS name, a wildcard such as "*.example.org", or an IPv4 address.
Result<std::string> parse_route_host(std::string_view text);
// Returns true if the host is an IPv4 address. Clients send no server name for an address, so the proxy
// cannot select a certificate for it.
bool is_address_host(const std::string& host);
// Returns true for a name that no public CA can sign, such as "nas.lan" or "printer".
bool is_private_host(const std::string& host);
Result<std::string> parse_route_path(std::string_view text);
// Returns the path without its trailing slash, unless it is "/".
std::string without_trailing_slash(std::string path);
Result<uint16_t> parse_route_port(std::string_view text);
// Parses a comma-separated list of addresses and subnets.
Result<middleware::AllowList> parse_allow_list(std::string_view text);
// Parses entries of the form "USER:HASH". An error never contains a hash.
Result<std::map<std::string, std::string>> parse_password_entries(const std::vector<std::string>& entries);
// Returns about how long a server takes to check a password against a hash that parse_password_entries()
// accepts.
int64_t password_check_ms(const std::string& hash);
// Returns true for the formats of htpasswd that crypt(3) lacks: $apr1$ and {SHA}.
bool is_apache_hash(const std::string& hash);

// Fails unless a middleware may set these headers, whose names are lowercase.
Result<> check_custom_headers(const std::map<std::string, std::string>& headers);
// Parses a comma-separated list of header names, and returns them in lowercase.
Result<std::vector<std::string>> parse_header_names(std::string_view text);
// Parses a URL such as "http://authelia:9091/api/verify".
Result<middleware::ForwardAuth> parse_auth_address(std::string_view url);
// Returns the limit that admits `average` requests in each period, and up to `burst` at once.
Result<middleware::RateLimit> make_rate_limit(int64_t average, int64_t period_ms, int64_t burst);

// Returns a route of the source that has only its names. `label` must be unique in the source.
HttpRoute new_route(const RouteSource& source, const std::string& label);
// Returns the source of the certificate for a route that names none.
RouteTls default_route_tls(const IngressSettings& settings);
// Finds one of the source's networks by ID or name, or by its name without the prefix of a stack or project.
const RouteNetwork* find_route_network(const RouteSource& source, const std::string& name);
Result<std::string> default_route_network(const RouteSource& source);

}  // namespace panal
