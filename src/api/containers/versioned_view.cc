#include "api/containers/versioned_view.h"

#include <algorithm>

namespace panal {

void adapt_container_summary(const Container& container, int minor, Json& summary) {
  // API 1.46 added Annotations to the list, and API 1.52 added Health.
  if (minor < 46) summary.at("HostConfig").get_object().erase("Annotations");
  if (minor < 52) return;
  const ContainerState& state = container.state;
  summary.get_object()["Health"] = JsonObject{{"Status", state.health.empty() ? "none" : state.health},
                                              {"FailingStreak", state.health_failures}};
}

// Before API 1.45, the aliases on a user-defined network included the short ID and the hostname.
static void add_legacy_aliases(const Container& c, Json& view) {
  for (auto& [network, endpoint] : view.at("NetworkSettings").at("Networks").get_object()) {
    if (network == "bridge" || network == "host" || network == "none") continue;
    Json& aliases = endpoint.at("Aliases");
    if (!aliases.is_array()) aliases = JsonArray();
    for (const std::string& name : {c.id.substr(0, 12), c.hostname})
      if (std::ranges::find(aliases.get_array(), Json(name)) == aliases.get_array().end())
        aliases.get_array().push_back(Json(name));
  }
}

// Removes the fields that API 1.52 dropped from inspect. Addresses then appear only under their network.
static void remove_deprecated_fields(Json& view) {
  Json& settings = view.at("NetworkSettings");
  JsonObject kept;
  for (const char* key : {"SandboxID", "SandboxKey", "Ports", "Networks"})
    kept[key] = std::move(settings.at(key));
  settings = std::move(kept);
  for (const char* key : {"MacAddress", "OnBuild"}) view.at("Config").get_object().stable_erase(key);
}

void adapt_container_inspect(const Container& container, int minor, Json& view) {
  if (minor < 45) add_legacy_aliases(container, view);
  if (minor >= 52) remove_deprecated_fields(view);
}

}  // namespace panal
