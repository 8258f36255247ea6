#include <algorithm>

#include "base/suggest.h"
#include "base/text.h"
#include "compose/load/dependency_order.h"
#include "compose/load/finalize.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

// A name of one or two letters is near to every other.
std::string suggestion(const std::string& name, const std::vector<std::string>& names) {
  return name.size() > 2 ? did_you_mean(name, names) : "";
}

class Checks {
 public:
  Checks(const YamlNode& model, const YamlNode& disabled, Dialect dialect, const Sources& sources)
      : model_(model), disabled_(disabled), dialect_(dialect), sources_(sources) {}

  Result<> all() const {
    const YamlNode* services = model_.find("services");
    if (!services) return {};
    for (const YamlEntry& entry : services->entries) {
      TRYV(image(entry));
      if (dialect_ == Dialect::kCompose) TRYV(single_host(entry));
      TRYV(dependencies(entry, *services));
      TRYV(files(entry));
      TRYV(networks(entry));
      TRYV(volumes(entry));
    }
    TRYV(contents("secrets", {"file", "environment"}));
    TRYV(contents("configs", {"file", "environment", "content"}));
    return cycles(*services);
  }

 private:
  std::unexpected<Error> bad(const YamlMark& at, const std::string& why) const {
    return sources_.bad(at, why + ": invalid compose project");
  }

  static std::vector<std::string> names_of(const YamlNode* map) {
    std::vector<std::string> out;
    if (!map) return out;
    for (const YamlEntry& entry : map->entries) out.push_back(entry.key);
    return out;
  }

  Result<> image(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    const std::string name = "service \"" + entry.key + "\" ";
    if (service.text_of("image").empty() && !service.find("build") && !service.find("provider"))
      return bad(entry.mark, name + "has neither an image nor a build context specified");
    const YamlNode* build = service.find("build");
    if (build && !build->text_of("dockerfile").empty() && !build->text_of("dockerfile_inline").empty())
      return bad(build->mark, name + "declares mutualy exclusive dockerfile and dockerfile_inline");
    return {};
  }

  // Conflicts between fields that a stack ignores.
  Result<> single_host(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    const YamlNode* networks = service.find("networks");
    if (!service.text_of("network_mode").empty() && networks && !networks->entries.empty())
      return bad(networks->mark,
                 "service " + entry.key + " declares mutually exclusive `network_mode` and `networks`");
    const YamlNode* deploy = service.find("deploy");
    const std::string scale = service.find("scale") ? service.text_of("scale")
                              : deploy              ? deploy->text_of("replicas")
                                                    : "";
    if (const YamlNode* own = service.find("container_name");
        own && !own->text.empty() && parse_int(scale).value_or(1) > 1)
      return bad(own->mark, "services." + entry.key + ": can't set container_name and " +
                                (service.find("scale") ? "scale" : "deploy.replicas") +
                                " as container name must be unique");
    return {};
  }

  Result<> dependencies(const YamlEntry& entry, const YamlNode& services) const {
    const YamlNode* all = entry.value.find("depends_on");
    if (!all) return {};
    for (const YamlEntry& dependency : all->entries) {
      const YamlNode* required = dependency.value.find("required");
      if (find_sorted(services, dependency.key) || (required && required->text == "false")) continue;
      // One that a profile switches off is missed where the service starts.
      if (find_sorted(disabled_, dependency.key)) continue;
      return bad(dependency.mark.line ? dependency.mark : entry.mark,
                 "service \"" + entry.key + "\" depends on undefined service \"" + dependency.key + "\"" +
                     suggestion(dependency.key, names_of(&services)));
    }
    return {};
  }

  Result<> must_exist(const YamlEntry& entry, const YamlMark& at, std::string_view section,
                      const std::string& kind, const std::string& name) const {
    const YamlNode* all = model_.find(section);
    if (all && find_sorted(*all, name)) return {};
    return bad(at, "service \"" + entry.key + "\" refers to undefined " + kind + " " + name +
                       suggestion(name, names_of(all)));
  }

  Result<> files(const YamlEntry& entry) const {
    const YamlNode* build = entry.value.find("build");
    const std::pair<const YamlNode*, std::string> lists[] = {
        {entry.value.find("secrets"), "secret"},
        {entry.value.find("configs"), "config"},
        {build ? build->find("secrets") : nullptr, "secret"}};
    for (const auto& [list, kind] : lists) {
      if (!list) continue;
      for (const YamlNode& item : list->items)
        TRYV(must_exist(entry, item.mark, kind + "s", kind, item.text_of("source")));
    }
    return {};
  }

  // Where a secret's or config's content is from: one way, or another tool's.
  Result<> contents(std::string_view section, const std::vector<std::string>& ways) const {
    const YamlNode* all = model_.find(section);
    if (!all) return {};
    for (const YamlEntry& entry : all->entries) {
      if (entry.key.starts_with("x-") && !entry.value.is_map()) continue;
      const auto given = std::ranges::count_if(ways, [&](const std::string& way) {
        return way == "content" ? entry.value.find(way) != nullptr : !entry.value.text_of(way).empty();
      });
      const std::string name = std::string(section) + "." + entry.key + ": ";
      if (given > 1) return bad(entry.mark, name + join(ways, "|") + " attributes are mutually exclusive");
      const YamlNode* external = entry.value.find("external");
      if (given == 0 && (!external || external->text == "false") && !entry.value.find("driver"))
        return bad(entry.mark, name + "one of " + join(ways, "|") + " must be set");
    }
    return {};
  }

  Result<> networks(const YamlEntry& entry) const {
    const YamlNode* all = entry.value.find("networks");
    if (!all) return {};
    for (const YamlEntry& network : all->entries) {
      const YamlMark& at = network.value.mark.line ? network.value.mark
                           : network.mark.line     ? network.mark
                                                   : entry.mark;
      if (network.key != "default") TRYV(must_exist(entry, at, "networks", "network", network.key));
    }
    return {};
  }

  Result<> volumes(const YamlEntry& entry) const {
    const YamlNode* all = entry.value.find("volumes");
    if (!all) return {};
    for (const YamlNode& volume : all->items) {
      const std::string source = volume.text_of("source");
      if (volume.text_of("type") == "bind" && source.empty())
        return bad(volume.mark, "service \"" + entry.key + "\": a bind mount requires a source");
      if (volume.text_of("type") == "volume" && !source.empty())
        TRYV(must_exist(entry, volume.mark, "volumes", "volume", source));
    }
    return {};
  }

  // A stack may have a cycle as long as no service in it waits for a condition.
  Result<> cycles(const YamlNode& services) const {
    const auto edges = dialect_ == Dialect::kStack ? DependencyEdges::kConditions : DependencyEdges::kAll;
    const std::vector<std::string> cycle = order_services(services, edges).cycle;
    if (cycle.empty()) return {};
    const auto first = std::ranges::find(services.entries, cycle.front(), &YamlEntry::key);
    return bad(first->mark, "dependency cycle detected: " + join(cycle, " -> "));
  }

  const YamlNode& model_;
  const YamlNode& disabled_;
  Dialect dialect_;
  const Sources& sources_;
};

}  // namespace

Result<> check_consistency(const YamlNode& model, const YamlNode& disabled, Dialect dialect,
                           const Sources& sources) {
  return Checks(model, disabled, dialect, sources).all();
}

Result<> check_container_names(const YamlNode& services, const std::vector<std::string>& names) {
  std::map<std::string, std::string> owners;
  for (const std::string& name : names) {
    const std::string container = find_sorted(services, name)->text_of("container_name");
    const auto [owner, is_free] = owners.emplace(container, name);
    if (!is_free && !container.empty())
      return fail(Code::kConflict, "services." + name + ".container_name: service " + owner->second +
                                       " already uses the container name \"" + container + "\"");
  }
  return {};
}

}  // namespace panal::compose
