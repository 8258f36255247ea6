// Evaluates the Go templates in Traefik's configuration. This code does no I/O.
#pragma once
#include <set>

#include "base/template/template.h"
#include "model/traefik_facts.h"

namespace panal {

constexpr const char* kDefaultRuleOption = "providers.docker.defaultrule";
// The value of a provider's "defaultrule" if Traefik is known to use its built-in one.
constexpr const char* kBuiltInDefaultRule = "default";

// Replaces each run of other characters than letters and digits with a dash, and removes those at the ends.
std::string normalize_traefik_name(std::string_view name);
// The supported ones of the functions that Traefik adds to Go's.
TemplateFunctions traefik_template_functions();

struct DefaultRuleContainer {
  std::string name = {};
  std::map<std::string, std::string> labels = {};
  std::set<std::string> networks = {};
  bool exposes_port = false;
  std::string engine = {};  // as in TraefikFacts
};

bool has_custom_default_rule(const TraefikOptions& options);
// Returns the container's labels with a custom default rule in each router that has no rule. As in Traefik, a
// container without routers gets one, if Traefik can reach it. This disregards whether the container is
// enabled.
Result<std::map<std::string, std::string>> apply_default_rule(const TraefikOptions& options,
                                                              const DefaultRuleContainer& container);

}  // namespace panal
