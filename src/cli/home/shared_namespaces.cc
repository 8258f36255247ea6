#include "cli/home/shared_namespaces.h"

#include <algorithm>

#include "compose/plan/labels.h"
#include "compose/plan/requests.h"

namespace panal::home {

namespace {

struct NamespaceKind {
  const char* field;  // in a Compose file
  const char* key;    // in HostConfig
  const char* name;
};
constexpr NamespaceKind kNamespaceKinds[] = {
    {"network_mode", "NetworkMode", "network"}, {"pid", "PidMode", "PID"}, {"ipc", "IpcMode", "IPC"}};

// Returns an empty string for any other mode than "container:OWNER".
std::string parse_owner(const std::string& mode) {
  constexpr std::string_view kPrefix = "container:";
  return mode.starts_with(kPrefix) ? mode.substr(kPrefix.size()) : "";
}

std::string read_mode(const Json& inspected, const NamespaceKind& kind) {
  return string_at(inspected, {"HostConfig", kind.key});
}

// Returns null if there is no such container.
Result<Json> inspect_if_present(const compose::Context& ctx, const std::string& reference) {
  Result<Json> inspected = ctx.client.containers().inspect_raw(reference);
  if (!inspected && inspected.error().code == Code::kNotFound) return Json();
  return inspected;
}

bool has_container_named(const compose::Project& project, const std::string& name) {
  return std::ranges::any_of(project.section("services").entries, [&](const YamlEntry& service) {
    return compose::service_container_name(project, service.key, 1) == name;
  });
}

}  // namespace

Result<std::optional<LostNamespace>> find_lost_namespace(const compose::Context& ctx,
                                                         const compose::Project& project,
                                                         const compose::ProjectContainer& container) {
  const YamlNode* service = project.find_service(container.service);
  for (const NamespaceKind& kind : kNamespaceKinds) {
    const std::string declared = service ? service->text_of(kind.field) : "";
    const std::string named = parse_owner(declared);
    if (named.empty() && !declared.starts_with("service:")) continue;
    TRY(const Json inspected, ctx.client.containers().inspect_raw(container.id));
    const std::string joined = parse_owner(read_mode(inspected, kind));
    if (joined.empty()) continue;
    TRY(const Json former, inspect_if_present(ctx, joined));
    TRY(const Json present, inspect_if_present(ctx, named.empty() ? joined : named));

    const auto self = client::ContainerDetails::decode(inspected);
    const auto owner = client::ContainerDetails::decode(present);
    const bool is_owner_up = owner.is_running && !owner.is_restarting;
    const bool is_replaced = owner.id.empty() || owner.id != string_at(former, {"Id"});
    // The host's namespace outlasts every container.
    const bool has_ended = self.is_running && read_mode(present, kind) != "host" &&
                           (!is_owner_up || owner.started > self.started);
    if (is_replaced || has_ended)
      return LostNamespace{kind.field, named.empty() ? declared.substr(declared.find(':') + 1) : named,
                           is_owner_up || named.empty() || has_container_named(project, named)};
  }
  return std::nullopt;
}

void name_namespace_owners(const YamlNode& service, JsonObject& host_config) {
  for (const NamespaceKind& kind : kNamespaceKinds)
    if (const std::string declared = service.text_of(kind.field);
        !parse_owner(declared).empty() && !parse_owner(string_at(host_config, {kind.key})).empty())
      host_config[kind.key] = declared;
}

Result<std::vector<StrandedContainer>> find_stranded_containers(
    const compose::Context& ctx, std::map<std::string, ContainerAction> changed) {
  std::vector<StrandedContainer> stranded;
  if (changed.empty()) return stranded;
  TRY(const auto summaries, ctx.client.containers().list({.all = true}));
  std::map<std::string, Json> containers;  // by ID
  for (const client::ContainerSummary& summary : summaries) {
    if (!summary.is_active() && !changed.contains(summary.id)) continue;
    TRY(containers[summary.id], inspect_if_present(ctx, summary.id));
  }

  for (size_t count = 0; count != changed.size();) {
    count = changed.size();
    for (const auto& [id, inspected] : containers)
      for (const NamespaceKind& kind : kNamespaceKinds) {
        const auto owner = containers.find(parse_owner(read_mode(inspected, kind)));
        if (changed.contains(id) || owner == containers.end() || !changed.contains(owner->first)) continue;
        const ContainerAction action = changed.at(owner->first);
        if (action == ContainerAction::kRestart && read_mode(owner->second, kind) == "host") continue;
        changed[id] = action;
        stranded.push_back({.name = client::ContainerDetails::decode(inspected).name,
                            .project = string_at(inspected, {"Config", "Labels", compose::label::kProject}),
                            .service = string_at(inspected, {"Config", "Labels", compose::label::kService}),
                            .owner = client::ContainerDetails::decode(owner->second).name,
                            .kind = kind.name,
                            .can_restart = action == ContainerAction::kRestart});
      }
  }
  std::ranges::sort(stranded, {}, &StrandedContainer::name);
  return stranded;
}

}  // namespace panal::home
