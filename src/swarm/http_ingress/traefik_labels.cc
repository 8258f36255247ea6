#include "swarm/http_ingress/traefik_labels.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "model/traefik_facts.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr std::string_view kTraefikPrefix = "traefik.", kTraefikServicesPrefix = "http.services.";
static constexpr size_t kMaxTraefikNameBytes = 128;

std::string provider_section(TraefikProvider provider) {
  return provider == TraefikProvider::kSwarm ? "providers.swarm" : "providers.docker";
}

bool is_traefik_label(std::string_view key) {
  return lower(key.substr(0, kTraefikPrefix.size())) == kTraefikPrefix;
}

Result<TraefikConstraint> traefik_constraint(const TraefikOptions& options, TraefikProvider provider) {
  const std::string key = provider_section(provider) + ".constraints";
  std::string text = traefik_option(options, key);
  if (text.empty()) return TraefikConstraint{};
  std::ranges::replace(text, '"', '`');
  const std::vector<std::string> parts = split(text, '`');
  if (parts.size() == 5 && trim(parts[0]) == "Label(" && trim(parts[2]) == "," && trim(parts[4]) == ")")
    return TraefikConstraint{parts[1], parts[3]};
  return fail(Code::kInvalid, "Traefik's option " + key + " is supported only as one Label(`KEY`, `VALUE`)");
}

bool is_traefik_enabled(const std::map<std::string, std::string>& labels, const IngressSettings& settings,
                        TraefikProvider provider) {
  if (!settings.traefik_labels) return false;
  // Constraints that are not understood close the routes instead.
  const TraefikConstraint constraint =
      traefik_constraint(settings.traefik_options, provider).value_or(TraefikConstraint{});
  if (!constraint.key.empty() && traefik_option(labels, constraint.key) != constraint.value) return false;
  if (labels.contains(kTraefikEnableLabel))
    return parse_bool(trim(labels.at(kTraefikEnableLabel))).value_or(false);

  const auto is_disabling = [](const auto& label) {
    return lower(label.first) == kTraefikEnableLabel && !parse_bool(trim(label.second)).value_or(false);
  };
  return parse_bool(
             traefik_option(settings.traefik_options, provider_section(provider) + ".exposedbydefault"))
             .value_or(false) &&
         (!traefik_options_below(labels, "traefik.http.").empty() ||
          (!traefik_options_below(labels, "traefik.tcp.").empty() &&
           !read_traefik_facts(settings.traefik_options).listeners.empty())) &&
         std::ranges::none_of(labels, is_disabling);
}

Result<> check_no_traefik_options(const TraefikOptions& options) {
  if (options.empty()) return {};
  return fail(Code::kInvalid, "the option " + quote_label_text(options.begin()->first) + " is not supported");
}

// ---- Grouping labels

// Adds a label whose key is `prefix`, a name, a dot and an option. Returns false for any other key, and for
// an option that another spelling has already set.
static bool add_to_group(const std::string& key, const std::string& value, std::string_view prefix,
                         std::map<std::string, TraefikOptions>& group) {
  const size_t dot = key.find('.', prefix.size());
  if (!key.starts_with(prefix) || dot == std::string::npos) return false;
  const std::string name = key.substr(prefix.size(), dot - prefix.size());
  // Guides give "api@internal" a port, because Traefik ignores a swarm service that has none.
  const bool is_internal = prefix == kTraefikServicesPrefix && name.ends_with("@internal");
  if (name.empty() || name.size() > kMaxTraefikNameBytes ||
      !is_alphanumeric_or(is_internal ? name.substr(0, name.rfind('@')) : name, "-_"))
    return false;
  return group[name].emplace(key.substr(dot + 1), value).second;
}

// Traefik accepts any name, and the router may guard a path. So a router with an unsupported name gets a
// substitute, and an unsupported option that closes it.
static void add_misnamed_router(const std::string& key, const std::string& value, TraefikLabels& labels) {
  constexpr std::string_view kPrefix = "http.routers.";
  const size_t dot = key.find('.', kPrefix.size());
  if (!key.starts_with(kPrefix) || dot == std::string::npos) return;
  const std::string name = key.substr(kPrefix.size(), dot - kPrefix.size());
  if (labels.routers.contains(name)) return;
  TraefikOptions& router =
      labels.routers["unsupported-name-" + std::to_string(std::hash<std::string>()(name))];
  router.insert({{key.substr(dot + 1), value}, {"name=" + name, "true"}});
}

// Returns true if the value of a constraint label or a tag, which selects one of several Traefik instances,
// names a public one. Only the customary names are known, and any other may stand for an instance that
// listens on a private address.
static bool selects_public_instance(const std::string& names) {
  return std::ranges::any_of(split_label_list(lower(names)), [](const std::string& name) {
    return name == "public" || name == "traefik-public" || name == "traefik_public";
  });
}

TraefikLabels group_traefik_labels(const std::map<std::string, std::string>& labels) {
  // These have no effect on who can reach the tasks.
  constexpr std::array kHints = {"enable", "docker.lbswarm", "swarm.lbswarm"};
  TraefikLabels out;
  for (const auto& [label, untrimmed] : labels) {
    if (!is_traefik_label(label)) continue;
    const std::string key = lower(label.substr(kTraefikPrefix.size()));
    const std::string value(trim(untrimmed));
    // Traefik's Docker provider and its Swarm provider each have a label for this setting.
    if (key == "docker.network" || key == "swarm.network") {
      out.network = value;
    } else if (key.starts_with("tcp.") || key.starts_with("udp.")) {
      out.has_tcp_or_udp = true;
    } else if (key == "constraint-label" || key == "tags") {
      if (!selects_public_instance(value))
        out.foreign_error =
            "the label " + quote_label_text(label + "=" + value) +
            " may select a private Traefik instance: remove it, and add an ipallowlist to keep the "
            "site private";
    } else if (!std::ranges::count(kHints, key) && !add_to_group(key, value, "http.routers.", out.routers) &&
               !add_to_group(key, value, kTraefikServicesPrefix, out.services) &&
               !add_to_group(key, value, "http.middlewares.", out.middlewares)) {
      add_misnamed_router(key, value, out);
      const bool is_read =
          key.starts_with("http.") || key.starts_with("docker.") || key.starts_with("swarm.");
      (is_read ? out.error : out.foreign_error) =
          "the label " + quote_label_text(label) + " is not supported";
    }
  }
  return out;
}

}  // namespace panal
