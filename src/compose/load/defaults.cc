// Completes a merged model: fills in default values and implicit dependencies, applies profiles, and removes
// unused resources.
#include <algorithm>

#include "base/text.h"
#include "compose/load/finalize.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

constexpr std::string_view kSections[] = {"networks", "volumes", "secrets", "configs"};

// Resolves the host path of a local volume that is a bind mount, as in `driver_opts: {o: bind, device: ./x}`.
Result<> resolve_bind_device(YamlNode& volume, const NormalizeContext& paths, const SourceFiles& sources) {
  YamlNode* options = volume.find("driver_opts");
  const std::string driver = volume.text_of("driver");
  if (!options || (!driver.empty() && driver != "local")) return {};
  const std::vector<std::string> mount_options = split(options->text_of("o"), ',');
  const bool is_bind = std::ranges::find(mount_options, "bind") != mount_options.end();
  YamlNode* device = options->find("device");
  if (!is_bind || !device || device->text.empty()) return {};
  TRY(device->text, paths.resolve(device->text, device->mark, sources));
  return {};
}

// Gives each unnamed resource the name PROJECT_KEY, or KEY if it is external. Also converts the deprecated
// `external.name` and resolves the host paths of bind volumes.
Result<> name_resources(YamlNode& model, const std::string& project, const NormalizeContext& paths,
                        SourceFiles& sources) {
  for (const std::string_view section : kSections) {
    YamlNode* resources = model.find(section);
    if (!resources) continue;
    for (YamlEntry& entry : resources->entries) {
      YamlNode& resource = entry.value;
      if (resource.is_null()) resource = YamlNode::map(entry.mark);
      if (!resource.is_map()) continue;  // an x- extension
      const YamlNode* external = resource.find("external");
      if (external && external->is_map()) {
        sources.warn(std::string(section) + "." + entry.key +
                     ": external.name is deprecated. Please set name and external: true");
        if (!resource.find("name")) resource.at("name") = *external->find("name");
        resource.at("external") = YamlNode::boolean(true, entry.mark);
      }
      const bool is_external = resource.text_of("external") == "true";
      if (resource.text_of("name").empty())
        resource.at("name") =
            YamlNode::string(is_external ? entry.key : project + "_" + entry.key, entry.mark);
      if (section == "volumes") TRYV(resolve_bind_device(resource, paths, sources));
    }
  }
  return {};
}

// Adds an implicit `service_started` dependency on `other`, unless `depends_on` already has an entry for it.
void add_dependency(YamlNode& service, const std::string& other, bool restart) {
  YamlNode& dependencies = service.at("depends_on");
  if (dependencies.is_null()) dependencies = YamlNode::map(service.mark);
  if (dependencies.find(other)) return;
  YamlNode& dependency = dependencies.at(other);
  dependency = YamlNode::map(service.mark);
  dependency.at("condition") = YamlNode::string("service_started");
  if (restart) dependency.at("restart") = YamlNode::boolean(true);
  dependency.at("required") = YamlNode::boolean(true);
}

// Makes the service depend on those whose namespaces or volumes it shares, and on those that it links to. The
// service restarts with each of them, except those from `volumes_from`.
void add_dependencies(YamlNode& service) {
  for (const std::string_view name : {"network_mode", "ipc", "pid", "uts", "cgroup"}) {
    const std::string shared = service.text_of(name);
    if (shared.starts_with("service:")) add_dependency(service, shared.substr(8), /*restart=*/true);
  }
  // The lists are copied, because adding `depends_on` to the service may invalidate a reference to them.
  for (const YamlNode& link : std::vector(field_or_empty(service, "links").items))
    add_dependency(service, link.text.substr(0, link.text.find(':')), /*restart=*/true);
  for (const YamlNode& source : std::vector(field_or_empty(service, "volumes_from").items)) {
    if (!source.text.starts_with("container:"))
      add_dependency(service, source.text.substr(0, source.text.find(':')), /*restart=*/false);
  }
}

// Fails if a legacy field and its counterpart in `deploy` have different values. It also copies `scale` to
// `deploy.replicas` if the service has a `deploy` section.
Result<> reconcile_legacy_fields(const std::string& name, YamlNode& service, SourceFiles& sources) {
  static const std::pair<std::string_view, std::vector<std::string>> kLegacyFields[] = {
      {"scale", {"deploy", "replicas"}},
      {"mem_limit", {"deploy", "resources", "limits", "memory"}},
      {"mem_reservation", {"deploy", "resources", "reservations", "memory"}},
      {"pids_limit", {"deploy", "resources", "limits", "pids"}},
      {"cpus", {"deploy", "resources", "limits", "cpus"}}};
  for (const auto& [legacy_field, path] : kLegacyFields) {
    const YamlNode* legacy = service.find(legacy_field);
    const YamlNode* current = find_path(service, {path.begin(), path.end()});
    // A legacy limit of 0 counts as unset, but a scale of 0 is a real value.
    if (legacy && current && legacy->text != current->text &&
        (legacy->text != "0" || legacy_field == "scale"))
      return sources.invalid(legacy->mark, "services." + name + ": can't set distinct values on '" +
                                               std::string(legacy_field) + "' and '" + join(path, ".") +
                                               "': invalid compose project");
  }
  // The two fields are equal if both are set, so this only fills in a missing `deploy.replicas`.
  const YamlNode* scale = service.find("scale");
  if (scale && service.find("deploy")) service.at("deploy").at("replicas") = YamlNode(*scale);
  return {};
}

// Returns the keys of a top-level section that at least one service refers to.
std::set<std::string> used_names(const YamlNode& services, std::string_view section) {
  std::set<std::string> out;
  // A service lists its networks in a map, and the other resources in lists of items with a `source`. The
  // source of a mount names a volume only if the mount has that type.
  const auto add = [&](const YamlNode& uses) {
    for (const YamlEntry& entry : uses.entries) out.insert(entry.key);
    for (const YamlNode& item : uses.items) {
      if (section != "volumes" || item.text_of("type") == "volume") out.insert(item.text_of("source"));
    }
  };
  for (const YamlEntry& entry : services.entries) {
    add(field_or_empty(entry.value, section));
    if (section == "secrets") add(field_or_empty(field_or_empty(entry.value, "build"), "secrets"));
  }
  return out;
}

}  // namespace

void fill_required_defaults(YamlNode& model) {
  for (const std::string_view section : kSections) {
    YamlNode* resources = model.find(section);
    if (!resources) continue;
    for (YamlEntry& entry : resources->entries)
      if (entry.value.is_null()) entry.value = YamlNode::map(entry.mark);
  }
  YamlNode* services = model.find("services");
  if (!services) return;
  for (YamlEntry& entry : services->entries) {
    YamlNode* build = entry.value.find("build");
    if (build && !build->find("context")) build->at("context") = YamlNode::string(".", build->mark);
    YamlNode* dependencies = entry.value.find("depends_on");
    if (!dependencies) continue;
    for (YamlEntry& dependency : dependencies->entries) {
      YamlNode& settings = dependency.value;
      if (!settings.find("required")) settings.at("required") = YamlNode::boolean(true);
      if (!settings.find("condition")) settings.at("condition") = YamlNode::string("service_started");
    }
  }
}

Result<> fill_defaults(YamlNode& model, const std::string& project, const NormalizeContext& paths,
                       SourceFiles& sources) {
  YamlNode* services = model.find("services");
  // A stack ignores links and shared namespaces.
  const bool is_stack = paths.dialect == Dialect::kStack;
  bool needs_default = false;
  if (services) {
    for (YamlEntry& entry : services->entries) {
      YamlNode& service = entry.value;
      if (!is_stack) add_dependencies(service);
      TRYV(reconcile_legacy_fields(entry.key, service, sources));
      if (YamlNode* build = service.find("build")) {
        if (build->text_of("dockerfile").empty() && build->text_of("dockerfile_inline").empty())
          build->at("dockerfile") = YamlNode::string("Dockerfile", build->mark);
      }
      YamlNode* networks = service.find("networks");
      // A service without networks joins the default one, unless `network_mode` or `provider` replaces them.
      // A stack ignores `network_mode`.
      const bool has_no_networks = !networks || networks->entries.empty();
      if (has_no_networks && (is_stack || !service.find("network_mode")) && !service.find("provider")) {
        service.at("networks") = YamlNode::map(service.mark);
        // at() adds the entry with a null value.
        service.at("networks").at("default");
      }
      networks = service.find("networks");
      if (networks && networks->find("default")) needs_default = true;
    }
  }
  // The default network is declared implicitly. at() adds it with a null value if it is missing.
  if (needs_default) {
    YamlNode& networks = model.at("networks");
    if (networks.is_null()) networks = YamlNode::map();
    networks.at("default");
  }
  TRYV(name_resources(model, project, paths, sources));
  return {};
}

Result<YamlNode> extract_disabled_services(YamlNode& model, const std::vector<std::string>& profiles,
                                           const std::vector<std::string>& named_services) {
  YamlNode disabled = YamlNode::map();
  YamlNode* services = model.find("services");
  if (!services) return disabled;
  std::set<std::string> enabled(profiles.begin(), profiles.end());
  for (const std::string& name : named_services) {
    const YamlNode* service = find_sorted(*services, name);
    if (!service) continue;
    for (const YamlNode& profile : field_or_empty(*service, "profiles").items) enabled.insert(profile.text);
  }
  const auto is_service_enabled = [&](const YamlNode& service) {
    const std::vector<YamlNode>& items = field_or_empty(service, "profiles").items;
    if (items.empty() || enabled.contains("*")) return true;
    return std::ranges::any_of(items,
                               [&](const YamlNode& profile) { return enabled.contains(profile.text); });
  };
  const auto disabled_range =
      std::ranges::stable_partition(services->entries, is_service_enabled, &YamlEntry::value);
  disabled.entries.assign(std::make_move_iterator(disabled_range.begin()),
                          std::make_move_iterator(disabled_range.end()));
  services->entries.erase(disabled_range.begin(), disabled_range.end());
  return disabled;
}

void drop_unknown_dependencies(YamlNode& model, SourceFiles& sources) {
  YamlNode* services = model.find("services");
  if (!services) return;
  for (YamlEntry& service : services->entries) {
    YamlNode* dependencies = service.value.find("depends_on");
    if (!dependencies) continue;
    std::erase_if(dependencies->entries, [&](const YamlEntry& dependency) {
      // A dependency with another condition stays, so that the consistency check reports it.
      const bool is_plain = dependency.value.text_of("condition") == "service_started";
      if (!is_plain || find_sorted(*services, dependency.key)) return false;
      sources.warn("Ignoring services." + service.key + ".depends_on." + dependency.key +
                   ": the stack has no such service");
      return true;
    });
  }
}

void drop_unused(YamlNode& model, Dialect dialect, const ReadFile& read) {
  for (const std::string_view section : kSections) {
    YamlNode* resources = model.find(section);
    if (!resources) continue;
    const std::set<std::string> used = used_names(field_or_empty(model, "services"), section);
    std::erase_if(resources->entries, [&](const YamlEntry& entry) {
      if (used.contains(entry.key)) return false;
      const std::string file = entry.value.text_of("external") == "true" ? "" : entry.value.text_of("file");
      // A stack keeps an unused secret or config if its file is readable, because `docker stack deploy`
      // creates it.
      return dialect != Dialect::kStack || file.empty() || !read(file);
    });
    if (resources->entries.empty()) model.erase(section);
  }
}

}  // namespace panal::compose
