// Translates the regular expressions in Traefik's labels from Go's syntax to that of HAProxy. HAProxy's
// engine backtracks, so only a subset is accepted, which compiles and cannot take exponential time. This code
// does no I/O.
#pragma once
#include "base/result.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Fails unless HAProxy can search for the expression as it is. It may start with the flag "(?i)".
Result<> check_route_regex(std::string_view regex);
// Like check_route_regex(), for a host or an origin. It may also repeat a label, as in "([a-z]+\.)*". Other
// text is too long for that, because each repetition takes space on the engine's stack.
Result<> check_host_regex(std::string_view regex);
// Escapes text so that a regular expression matches it literally.
std::string regex_literal(std::string_view text);

// The pattern matches a whole text, and the replacement produces a whole text with "\1" to "\9".
struct RegexRewrite {
  std::string pattern, replacement;
};
Result<RegexRewrite> translate_rewrite(const std::string& regex, const std::string& replacement);
// Returns the rewrite that removes the match at the start of a path, if that ends with a whole segment. The
// first group is the match.
Result<RegexRewrite> translate_prefix(const std::string& regex);

}  // namespace panal
