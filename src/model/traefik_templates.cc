#include "model/traefik_templates.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxDefaultRuleBytes = 4 << 10, kMaxTemplateArgumentBytes = 4 << 10;

using TemplateStrings = std::vector<std::string>;

std::string normalize_traefik_name(std::string_view name) {
  std::string text(name);
  std::ranges::replace_if(text, [](unsigned char c) { return c < 0x80 && !std::isalnum(c); }, '-');
  std::vector<std::string> words = split(text, '-');
  std::erase(words, "");
  return join(words, "-");
}

template <class Function>
static TemplateFunction function_of_strings(size_t count, Function function) {
  return [count, function](const std::vector<Json>& arguments) -> Result<Json> {
    if (arguments.size() != count) return fail(Code::kInvalid, "wrong number of arguments");
    TemplateStrings strings;
    for (const Json& argument : arguments) {
      if (!argument.is_string() || argument.get_string().size() > kMaxTemplateArgumentBytes)
        return fail(Code::kInvalid, "an argument is not a string of at most 4 KiB");
      strings.emplace_back(argument.get_string());
    }
    return Json(function(strings));
  };
}

static JsonArray split_template_list(const TemplateStrings& arguments) {
  const std::string& separator = arguments[0];
  std::string_view rest = arguments[1];
  JsonArray items;
  if (separator.empty() && rest.empty()) return items;
  while (true) {
    const size_t end = separator.empty() ? std::max<size_t>(1, utf8_length(rest)) : rest.find(separator);
    items.emplace_back(std::string(rest.substr(0, end)));
    if (end >= rest.size()) return items;
    rest.remove_prefix(end + separator.size());
  }
}

TemplateFunctions traefik_template_functions() {
  return {{"normalize",
           function_of_strings(1, [](const TemplateStrings& s) { return normalize_traefik_name(s[0]); })},
          {"splitList", function_of_strings(2, split_template_list)},
          {"lower", function_of_strings(1, [](const TemplateStrings& s) { return lower(s[0]); })},
          {"default",
           function_of_strings(2, [](const TemplateStrings& s) { return s[1].empty() ? s[0] : s[1]; })},
          {"trimPrefix", function_of_strings(2,
                                             [](const TemplateStrings& s) {
                                               return s[1].substr(s[1].starts_with(s[0]) ? s[0].size() : 0);
                                             })},
          {"trimSuffix", function_of_strings(2, [](const TemplateStrings& s) {
             return s[1].substr(0, s[1].size() - (s[1].ends_with(s[0]) ? s[0].size() : 0));
           })}};
}

// ---- The default rule

bool has_custom_default_rule(const TraefikOptions& options) {
  const std::string rule = traefik_option(options, kDefaultRuleOption);
  return !rule.empty() && rule != kBuiltInDefaultRule &&
         parse_bool(traefik_option(options, "providers.docker")).value_or(true);
}

static std::string default_router_name(const DefaultRuleContainer& container) {
  const TraefikOptions compose = traefik_options_below(container.labels, "com.docker.compose.");
  return normalize_traefik_name(compose.contains("service") && compose.contains("project")
                                    ? compose.at("service") + "-" + compose.at("project")
                                    : container.name);
}

// The keys of `labels` are lowercase.
static bool gets_default_router(const TraefikFacts& facts, const DefaultRuleContainer& container,
                                const TraefikOptions& labels) {
  const auto has_label = [&labels](std::string_view pattern) {
    return std::ranges::any_of(labels,
                               [pattern](const auto& label) { return glob_match(pattern, label.first); });
  };
  if (has_label("panal.ingress*")) return false;  // The router would bypass the restrictions of that label.
  if (has_label("traefik.??p.routers.*") && !has_label("traefik.http.*")) return false;
  if (traefik_section_names(labels, "traefik.http.services.").size() > 1) return false;
  if (has_label("traefik.http.services.*.server.url")) return true;
  const bool names_port = has_label("traefik.http.services.*.server.port");
  if (container.networks.empty() || container.networks.contains("host")) return names_port;
  const auto is_shared = [&container](const std::string& network) {
    return network == "host" || container.networks.contains(network);
  };
  return (names_port || container.exposes_port) && !container.networks.contains("none") &&
         (facts.networks.empty() || std::ranges::any_of(facts.networks, is_shared));
}

static Result<std::string> run_default_rule(const std::string& text, const TraefikFacts& facts,
                                            const DefaultRuleContainer& container) {
  if (facts.networks.empty())
    return fail(Code::kInvalid, "it needs Traefik's networks, from --from or --set container:networks=NAME");
  if (facts.engine != container.engine)
    return fail(Code::kInvalid,
                "it applies to this node only with --set container:engine=" + container.engine);
  if (text.size() > kMaxDefaultRuleBytes) return fail(Code::kInvalid, "it is longer than 4 KiB");
  JsonObject labels, data;
  for (const auto& [key, value] : container.labels) labels[key] = value;
  data["Labels"] = std::move(labels);
  data["Name"] = default_router_name(container);
  // Traefik drops a router whose rule differs between replicas.
  if (parse_int(traefik_option(container.labels, "com.docker.compose.container-number")).value_or(1) == 1)
    data["ContainerName"] = container.name;
  TRY(const Template rule, Template::parse("defaultRule", text, traefik_template_functions()));
  return rule.run(data, {.missing = TemplateOptions::kKeyError, .type_name = {}});
}

Result<std::map<std::string, std::string>> apply_default_rule(const TraefikOptions& options,
                                                              const DefaultRuleContainer& container) {
  if (!has_custom_default_rule(options)) return container.labels;
  const TraefikFacts facts = read_traefik_facts(options);
  TraefikOptions lowercase, labels = container.labels;
  for (const auto& [key, value] : labels) lowercase.emplace(lower(key), value);
  std::set<std::string> routers = traefik_section_names(lowercase, "traefik.http.routers.");
  if (routers.empty() && gets_default_router(facts, container, lowercase))
    routers.insert(lower(default_router_name(container)));
  const auto rule_key = [](const std::string& name) { return "traefik.http.routers." + name + ".rule"; };
  std::erase_if(routers,
                [&](const std::string& name) { return !traefik_option(lowercase, rule_key(name)).empty(); });
  if (routers.empty()) return labels;

  TRY(const std::string rule, run_default_rule(options.at(kDefaultRuleOption), facts, container));
  if (rule.size() > kMaxDefaultRuleBytes) return fail(Code::kInvalid, "its result is longer than 4 KiB");
  if (!trim(rule).empty())
    for (const std::string& name : routers) labels[rule_key(name)] = rule;
  return labels;
}

}  // namespace panal
