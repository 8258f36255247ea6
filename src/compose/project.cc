#include "compose/project.h"

#include "compose/spec/map_index.h"

namespace panal::compose {

const YamlNode& Project::section(std::string_view name) const {
  static const YamlNode kNone = YamlNode::map();
  const YamlNode* found = model.find(name);
  return found ? *found : kNone;
}

const YamlNode* Project::find_service(std::string_view name) const {
  return find_sorted(section("services"), name);
}

bool Project::defines_service(std::string_view name) const {
  return find_service(name) || disabled_services.find(name);
}

std::string home_dir_of(const Variables& variables) {
  const auto home = variables.find("HOME");
  return home == variables.end() ? "/" : home->second;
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
