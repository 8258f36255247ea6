// Checks a merged model for contradictions, references to undefined resources and dependency cycles. Where
// Docker Compose has the same check, the message is the same.
#include <algorithm>

#include "base/suggest.h"
#include "base/text.h"
#include "compose/dependencies.h"
#include "compose/load/finalize.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

// Returns a "did you mean" hint for an undefined name, or "". Very short names get no suggestion, because
// they are within a small edit distance of every other short name.
std::string suggest_name(const std::string& name, const YamlNode& definitions) {
  std::vector<std::string> names;
  names.reserve(definitions.entries.size());
  for (const YamlEntry& entry : definitions.entries) names.push_back(entry.key);
  return name.size() > 2 ? did_you_mean(name, names) : "";
}

class ConsistencyChecker {
 public:
  ConsistencyChecker(const YamlNode& model, const YamlNode& disabled, Dialect dialect,
                     const SourceFiles& sources)
      : model_(model), disabled_(disabled), dialect_(dialect), sources_(sources) {}

  Result<> check_all() const {
    const YamlNode* services = model_.find("services");
    if (!services) return {};
    for (const YamlEntry& entry : services->entries) {
      TRYV(check_image(entry));
      if (dialect_ == Dialect::kCompose) TRYV(check_single_host_fields(entry));
      TRYV(check_dependencies(entry, *services));
      TRYV(check_secret_and_config_references(entry));
      TRYV(check_networks(entry));
      TRYV(check_volumes(entry));
    }
    TRYV(check_content_sources("secrets", {"file", "environment"}));
    TRYV(check_content_sources("configs", {"file", "environment", "content"}));
    return check_cycles(*services);
  }

 private:
  std::unexpected<Error> invalid(const YamlMark& mark, const std::string& reason) const {
    return sources_.invalid(mark, reason + ": invalid compose project");
  }

  // Fails if the service has no image, build or provider, or if its build has two Dockerfiles.
  Result<> check_image(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    const std::string name = "service \"" + entry.key + "\" ";
    // A service with a `provider` is run by an external program, so it needs no image.
    if (service.text_of("image").empty() && !service.find("build") && !service.find("provider"))
      return invalid(entry.mark, name + "has neither an image nor a build context specified");
    const YamlNode* build = service.find("build");
    if (build && !build->text_of("dockerfile").empty() && !build->text_of("dockerfile_inline").empty())
      return invalid(build->mark, name + "declares mutualy exclusive dockerfile and dockerfile_inline");
    return {};
  }

  // Checks for conflicts between fields that only apply to a single host. A stack ignores these fields.
  Result<> check_single_host_fields(const YamlEntry& entry) const {
    const YamlNode& service = entry.value;
    const YamlNode* networks = service.find("networks");
    if (!service.text_of("network_mode").empty() && networks && !networks->entries.empty())
      return invalid(networks->mark,
                     "service " + entry.key + " declares mutually exclusive `network_mode` and `networks`");
    const std::string scale = service.find("scale") ? service.text_of("scale")
                                                    : field_or_empty(service, "deploy").text_of("replicas");
    if (const YamlNode* container_name = service.find("container_name");
        container_name && !container_name->text.empty() && parse_int(scale).value_or(1) > 1)
      return invalid(container_name->mark, "services." + entry.key + ": can't set container_name and " +
                                               (service.find("scale") ? "scale" : "deploy.replicas") +
                                               " as container name must be unique");
    return {};
  }

  // Fails if a required dependency names a service that the files do not define.
  Result<> check_dependencies(const YamlEntry& entry, const YamlNode& services) const {
    for (const YamlEntry& dependency : field_or_empty(entry.value, "depends_on").entries) {
      const YamlNode* required = dependency.value.find("required");
      if (find_sorted(services, dependency.key) || (required && required->text == "false")) continue;
      // A dependency on a disabled service is reported later, when the dependent service starts.
      if (find_sorted(disabled_, dependency.key)) continue;
      // An implicit dependency, such as one from `links`, has no position in the file.
      return invalid(dependency.mark.line ? dependency.mark : entry.mark,
                     "service \"" + entry.key + "\" depends on undefined service \"" + dependency.key + "\"" +
                         suggest_name(dependency.key, services));
    }
    return {};
  }

  // Fails unless the top-level `section` defines `name`, which the service `entry` refers to at `mark`.
  // `kind` names the resource in the message, as in "network".
  Result<> check_reference(const YamlEntry& entry, const YamlMark& mark, std::string_view section,
                           const std::string& kind, const std::string& name) const {
    const YamlNode& definitions = field_or_empty(model_, section);
    if (find_sorted(definitions, name)) return {};
    return invalid(mark, "service \"" + entry.key + "\" refers to undefined " + kind + " " + name +
                             suggest_name(name, definitions));
  }

  // Fails if the service or its build uses an undefined secret or config.
  Result<> check_secret_and_config_references(const YamlEntry& entry) const {
    const std::pair<const YamlNode*, std::string> users[] = {
        {&entry.value, "secret"},
        {&entry.value, "config"},
        {&field_or_empty(entry.value, "build"), "secret"}};
    for (const auto& [user, kind] : users)
      for (const YamlNode& item : field_or_empty(*user, kind + "s").items)
        TRYV(check_reference(entry, item.mark, kind + "s", kind, item.text_of("source")));
    return {};
  }

  // Each secret or config may have at most one source of content, and needs one unless it is external or has
  // a driver.
  Result<> check_content_sources(std::string_view section,
                                 const std::vector<std::string>& source_fields) const {
    for (const YamlEntry& entry : field_or_empty(model_, section).entries) {
      // This is an extension, not a definition.
      if (entry.key.starts_with("x-") && !entry.value.is_map()) continue;
      // An empty `content` counts as a source, but an empty path or variable name does not.
      const auto source_count = std::ranges::count_if(source_fields, [&](const std::string& field) {
        return field == "content" ? entry.value.find(field) != nullptr : !entry.value.text_of(field).empty();
      });
      const std::string name = std::string(section) + "." + entry.key + ": ";
      if (source_count > 1)
        return invalid(entry.mark, name + join(source_fields, "|") + " attributes are mutually exclusive");
      const YamlNode* external = entry.value.find("external");
      if (source_count == 0 && (!external || external->text == "false") && !entry.value.find("driver"))
        return invalid(entry.mark, name + "one of " + join(source_fields, "|") + " must be set");
    }
    return {};
  }

  Result<> check_networks(const YamlEntry& entry) const {
    for (const YamlEntry& network : field_or_empty(entry.value, "networks").entries) {
      // A generated node has line 0, so the error points to the nearest node that is in a file.
      const YamlMark& mark = network.value.mark.line ? network.value.mark
                             : network.mark.line     ? network.mark
                                                     : entry.mark;
      // The default network needs no definition.
      if (network.key != "default") TRYV(check_reference(entry, mark, "networks", "network", network.key));
    }
    return {};
  }

  // Fails for a bind mount without a source, or a named volume that is undefined. A volume without a source
  // is anonymous.
  Result<> check_volumes(const YamlEntry& entry) const {
    for (const YamlNode& volume : field_or_empty(entry.value, "volumes").items) {
      const std::string source = volume.text_of("source");
      const bool lacks_source = dialect_ == Dialect::kStack ? source.empty() : !volume.find("source");
      if (volume.text_of("type") == "bind" && lacks_source)
        return invalid(volume.mark, "service \"" + entry.key + "\": a bind mount requires a source");
      if (volume.text_of("type") == "volume" && !source.empty())
        TRYV(check_reference(entry, volume.mark, "volumes", "volume", source));
    }
    return {};
  }

  // A stack may have a cycle as long as no service in it waits for a condition.
  Result<> check_cycles(const YamlNode& services) const {
    const auto edges = dialect_ == Dialect::kStack ? DependencyEdges::kConditions : DependencyEdges::kAll;
    const std::vector<std::string> cycle = order_services(services, edges).cycle;
    if (cycle.empty()) return {};
    const auto first = std::ranges::find(services.entries, cycle.front(), &YamlEntry::key);
    return invalid(first->mark, "dependency cycle detected: " + join(cycle, " -> "));
  }

  const YamlNode& model_;
  const YamlNode& disabled_;
  Dialect dialect_;
  const SourceFiles& sources_;
};

}  // namespace

Result<> check_consistency(const YamlNode& model, const YamlNode& disabled, Dialect dialect,
                           const SourceFiles& sources) {
  return ConsistencyChecker(model, disabled, dialect, sources).check_all();
}

}  // namespace panal::compose
