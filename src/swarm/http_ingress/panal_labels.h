// Parses the labels "panal.ingress" and "panal.ingress.NAME". Their value is "HOST[/PATH],...
// FIELD=VALUE...", and docs/reference/http-ingress.md lists the fields. This code does no I/O.
#pragma once
#include <functional>
#include <string_view>

#include "base/result.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

bool is_http_route_label(std::string_view key);
// Fails if `key` is a misspelling of a route label, which would protect nothing. `labels` are all labels of
// the same object.
Result<> check_route_label_spelling(const std::string& key, const std::map<std::string, std::string>& labels);

// Returns one route for each such label. An invalid label yields a route with an error. If not even its
// hosts and paths are known, all routes of the source fail, because it may have protected any of them.
std::vector<HttpRoute> parse_panal_routes(const RouteSource& source, const IngressSettings& settings);

// Returns the number of hosts and paths in the value of such a label, without validating it.
size_t count_route_targets(const std::string& value);

// Returns the rest of each field that starts with `prefix`, such as "server=", also in an invalid label.
std::vector<std::string> route_field_values(const std::map<std::string, std::string>& labels,
                                            std::string_view prefix);
// Returns the secrets that the labels name, without validating the labels.
std::vector<std::string> password_secrets(const std::map<std::string, std::string>& labels);
std::vector<std::string> certificate_secrets(const std::map<std::string, std::string>& labels);
// Replaces the name of each such secret with the result of `rename`. The caller adds the stack's prefix, so
// that a label can use the name from the stack file.
void rename_route_secrets(std::map<std::string, std::string>& labels,
                          const std::function<std::string(const std::string&)>& rename);

}  // namespace panal
