#include "compose/project.h"

#include "base/text.h"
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

std::string Project::variable(const std::string& variable_name) const {
  const auto found = variables.find(variable_name);
  return found == variables.end() ? "" : found->second;
}

bool Project::is_variable_true(const std::string& variable_name) const {
  const std::string value = lower(trim(variable(variable_name)));
  return value == "y" || parse_bool(value).value_or(false);
}

std::optional<std::string> Project::environment_value(std::string_view section_name,
                                                      const std::string& key) const {
  const YamlNode& definition = field_or_empty(section(section_name), key);
  if (const auto own = variables.find(definition.text_of("environment")); own != variables.end())
    return own->second;
  const auto included = included_values.find(included_value_key(section_name, key, definition));
  if (included == included_values.end()) return std::nullopt;
  return included->second;
}

std::string included_value_key(std::string_view section, const std::string& key, const YamlNode& definition) {
  return std::string(section) + "/" + key + "/" + definition.text_of("environment");
}

std::string home_dir_of(const Variables& variables) {
  const auto home = variables.find("HOME");
  return home == variables.end() ? "" : home->second;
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
