// Parses the values that Panal's and Traefik's routing labels have in common. Each function accepts only a
// small set of characters, and returns the canonical form or an error for the user. This code does no I/O.
//
// A source is a service or a standalone container with routing labels.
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
Result<std::string> parse_route_path(std::string_view text);
// Returns the path without its trailing slash, unless it is "/".
std::string without_trailing_slash(std::string path);
Result<uint16_t> parse_route_port(std::string_view text);
// Parses a comma-separated list of addresses and subnets.
Result<middleware::AllowList> parse_allow_list(std::string_view text);
// Parses entries of the form "USER:HASH". An error never contains a hash.
Result<std::map<std::string, std::string>> parse_password_entries(const std::vector<std::string>& entries);

// Returns a route of the source that has only its names. `label` must be unique in the source.
HttpRoute new_route(const RouteSource& source, const std::string& label);
// Returns the source of the certificate for a route that names none.
RouteTls default_route_tls(const IngressSettings& settings);
// Finds one of the source's networks by ID or name, or by its name without the prefix of a stack or project.
const RouteNetwork* find_route_network(const RouteSource& source, const std::string& name);
Result<std::string> default_route_network(const RouteSource& source);

}  // namespace panal
