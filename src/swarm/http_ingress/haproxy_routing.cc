#include "swarm/http_ingress/haproxy_routing.h"

#include <fmt/core.h>

#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/haproxy_text.h"
#include "swarm/http_ingress/route_regex.h"

namespace panal {

// Looks up "SCHEME:HOST" in the map of sites until one form matches: the Host header as it was sent, without
// its port and trailing dots, as a wildcard, and finally "*".
// A malformed host must not reach a wildcard, because the application might read it as a protected one.
std::string render_site_lookup(const RouteMaps& maps, const RouteRules& rules,
                               const std::string& map_prefix) {
  const auto lookup = [&](std::string_view host) {
    return fmt::format("  http-request set-var(txn.route) var(txn.scheme),concat({}),map_str({}{})", host,
                       map_prefix, kSitesMap);
  };
  std::string out = "  acl routed var(txn.route) -m found\n";
  out += "  http-request set-var(txn.host) req.fhdr(host),lower\n";
  out += lookup(":,txn.host") + "\n";
  // Only a host that the first lookup has missed can have a port.
  out +=
      "  http-request set-header x-forwarded-port %[var(txn.host),field(-1,:)] if !routed { var(txn.host) -m "
      "reg ':[0-9]+$' } !{ var(txn.has_port) -m found }\n";
  out += R"(  http-request set-var(txn.host) 'var(txn.host),regsub("[.]*(:[0-9]*)?$",)' unless routed)"
         "\n";
  out += lookup(":,txn.host") + " unless routed\n";
  if (maps.has_wildcard_hosts || maps.has_any_host || !rules.rules.empty())
    out +=
        R"(  http-request deny deny_status 400 unless routed || { var(txn.host) -m reg '^([a-z0-9_-][a-z0-9_.-]{0,254}|\[[0-9a-f:.]+\])$' })"
        "\n";
  if (maps.has_wildcard_hosts) {
    out += R"(  http-request set-var(txn.wildcard) 'var(txn.host),regsub("^[^.]+[.]",*.)' unless routed)"
           "\n";
    out += lookup(":,txn.wildcard") + " unless routed\n";
  }
  if (maps.has_any_host) out += lookup(":*") + " unless routed\n";
  return out;
}

// Sets txn.path and txn.decoded if `condition` holds. The proxy routes by the path as it was sent, and
// forwards it unchanged. Browsers resolve dot segments themselves, so a request that has one in any encoding
// is rejected: the application might resolve it to another route's path.
static std::string render_path_check(std::string_view condition) {
  return fmt::format(R"(  acl ambiguous path -m sub %00 '#'
  acl ambiguous var(txn.decoded) -m reg '\x00|[/\x5c][.][.]?([/\x5c;?#[:space:]]|$)'
  http-request set-var(txn.path) path if {0}
  http-request set-var(txn.decoded) path,url_dec if {0}
  http-request set-var(txn.decoded) var(txn.decoded),url_dec if {0}
  http-request deny deny_status 400 if {0} ambiguous || {0} !{{ var(txn.decoded) -m found }} || {0} !{{ url -m beg -i / http:// https:// }}
)",
                     condition);
}

// Sets txn.lenient to the most lenient reading of the path: decoded twice, with backslashes as slashes, in
// lowercase, and without parameters, white space and repeated slashes. It rejects a parameter with an encoded
// slash, which has no single such reading, and deletes X-Original-URL and X-Rewrite-URL, from which some
// frameworks take the path.
static std::string render_lenient_path(std::string_view condition) {
  return fmt::format(
      R"(  http-request set-var(txn.lenient) 'var(txn.decoded),regsub("\x5c",/,g),regsub("[;#][^/]*|[[:space:][:cntrl:]]",,g),regsub(//+,/,g),lower' if {0}
  http-request deny deny_status 400 if {0} {{ path -m reg -i '(;|%3b)[^/]*(%2f|%5c|%25|\x5c)' }}
  http-request del-header '^x[-_](original|rewrite)[-_]url$' -m reg if {0}
)",
      condition);
}

// Renders the second lookup, by "SITE/PATH?", for the sites whose host lookup yields "@SITE" instead of a
// route.
static std::string render_path_lookup(const std::string& map_prefix) {
  return "  acl by_path var(txn.site) -m found\n"
         "  http-request set-var(txn.site) var(txn.route),bytes(1) if { var(txn.route) -m beg @ }\n" +
         render_path_check("by_path") +
         fmt::format(
             "  http-request set-var(txn.route) var(txn.site),concat(,txn.path,?),map_beg({}{},{}) if "
             "by_path\n",
             map_prefix, kPathsMap, kUnroutedBackend);
}

// Rejects a request if an application could read its path as one in another zone, and so bypass a password or
// an allowlist. RouteMaps::zones defines zones. On a site with a protected route, the path lookup yields
// "ROUTE:ZONE".
static std::string render_zone_check(const std::string& map_prefix) {
  return R"(  acl has_zones var(txn.zone) -m found
  http-request set-var(txn.zone) var(txn.route),field(2,:) if { var(txn.route) -m sub : }
  http-request set-var(txn.route) var(txn.route),field(1,:) if has_zones
)" + render_lenient_path("has_zones") +
         fmt::format(
             "  http-request deny deny_status 400 if has_zones !{{ "
             "var(txn.site),concat(,txn.lenient,?),map_beg({}{},0),strcmp(txn.zone) eq 0 }}\n",
             map_prefix, kZonesMap);
}

// ---- Rules with conditions

namespace {

// Declares the ACLs of one rule, and has the conditions that combine them.
class RuleConditions {
 public:
  RuleConditions(const RouteRule& rule, size_t number, HaproxyLines& acls)
      : name_(fmt::format("rule{}_", number)), acls_(acls) {
    const RouteMatch& match = rule.match;
    common = rule.is_https ? "is_https" : "!is_https";
    if (match.host.starts_with('*'))
      add({RouteCondition::Kind::kHost, "^[^.]+" + regex_literal(match.host.substr(1)) + "$"});
    else if (!match.host.empty())
      common += declare("var(txn.host) -m str", match.host, false);
    if (match.kind == PathMatch::kExact || match.path != "/")
      add({RouteCondition::Kind::kPath,
           "^" + regex_literal(match.path) + (match.kind == PathMatch::kExact ? "$" : "")});
    for (const RouteCondition& condition : match.conditions) add(condition);
  }

  std::string common;                     // all but the path
  std::string literal, decoded, lenient;  // the readings of the path; empty or with a leading space

 private:
  std::string declare(const std::string& test, const std::string& pattern, bool is_negated) {
    const std::string name = name_ + std::to_string(count_++);
    acls_.add(fmt::format("acl {} {} -- {}", name, test, haproxy_word(pattern)));
    return (is_negated ? " !" : " ") + name;
  }

  void add(const RouteCondition& c) {
    using Kind = RouteCondition::Kind;
    if (c.kind != Kind::kPath) {
      const std::string test = c.kind == Kind::kHost     ? "var(txn.host) -m reg"
                               : c.kind == Kind::kMethod ? "method -m reg"
                               : c.kind == Kind::kQuery  ? "query -m reg"
                               : c.kind == Kind::kPeer   ? "src -m ip"
                                                         : "req.fhdr(" + haproxy_word(c.header) + ") -m reg";
      common += declare(test, c.value, c.is_negated);
      return;
    }
    literal += declare("var(txn.path) -m reg", c.value, c.is_negated);
    decoded += declare("var(txn.decoded) -m reg", c.value, c.is_negated);
    lenient += declare("var(txn.lenient) -m reg -i", c.value, c.is_negated);
  }

  const std::string name_;
  HaproxyLines& acls_;
  size_t count_ = 0;
};

}  // namespace

// txn.priority is that of the route from the maps, and txn.rule the backend of the first rule that outranks
// it.
static std::string render_rules(const RouteRules& rules, const std::string& map_prefix) {
  HaproxyLines acls, marks, choices;
  for (size_t number = 0; number < rules.rules.size(); ++number) {
    const RouteRule& rule = rules.rules[number];
    const RuleConditions c(rule, number, acls);
    const std::string outranks = fmt::format("rule{}_outranks", number);
    acls.add(fmt::format("acl {} var(txn.priority) -m int {} {}", outranks, rule.is_protected ? "le" : "lt",
                         rule.match.priority));
    if (rule.beats_labels) acls.add(fmt::format("acl {} var(txn.priority) -m end :label", outranks));
    const std::string applies = fmt::format("!ruled {} {}", outranks, c.common);
    const bool compares_readings = rule.is_strict && !c.literal.empty();
    if (!c.literal.empty() || rule.rewrites_path)
      marks.add(fmt::format("http-request set-var(txn.reading) str({}) if !reads_strictly {}",
                            compares_readings ? "strict" : "literal", applies));
    if (compares_readings) {
      choices.add("http-request set-var(txn.matches) int(0)");
      for (const std::string* reading : {&c.literal, &c.decoded, &c.lenient})
        choices.add("http-request set-var(txn.matches) var(txn.matches),add(1) if " + applies + *reading);
      choices.add("http-request deny deny_status 400 if { var(txn.matches) -m int 1:2 }");
    }
    choices.add(fmt::format("http-request set-var(txn.rule) str({}) if {}{}", haproxy_word(rule.backend),
                            applies, c.literal));
  }
  return fmt::format(R"(  acl is_https var(txn.scheme) -m str https
  acl ruled var(txn.rule) -m found
  acl reads_path var(txn.reading) -m found
  acl reads_strictly var(txn.reading) -m str strict
  http-request set-var(txn.priority) var(txn.scheme),concat(:,txn.route),map_str({}{},{})
)",
                     map_prefix, kPrioritiesMap, kUnroutedPriority) +
         acls.text() + marks.text() + render_path_check("reads_path") +
         render_lenient_path("reads_strictly") + choices.text() +
         "  http-request set-var(txn.route) var(txn.rule) if ruled\n";
}

std::string render_path_routing(const RouteMaps& maps, const RouteRules& rules,
                                const std::string& map_prefix) {
  return (maps.paths.empty() ? "" : render_path_lookup(map_prefix)) +
         (maps.zones.empty() ? "" : render_zone_check(map_prefix)) +
         (rules.rules.empty() ? "" : render_rules(rules, map_prefix));
}

}  // namespace panal
