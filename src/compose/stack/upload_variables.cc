// Finds the variables of an uploaded file by interpolating it twice: without values to list them all, and
// with the provided values to find the missing ones.
#include <algorithm>

#include "base/text.h"
#include "compose/load/interpolation.h"
#include "compose/spec/map_index.h"
#include "compose/stack/upload.h"

namespace panal::compose {
namespace {

// The loader sets this variable itself, so the user is not asked for it.
constexpr std::string_view kProjectNameVariable = "COMPOSE_PROJECT_NAME";

class VariableCollector {
 public:
  explicit VariableCollector(const Variables& values) : values_(values) {}

  // Collects the variables of one YAML document: those that it interpolates, those that provide the content
  // of a secret or a config, and the names without a value in a service's environment.
  void scan(const YamlNode& document) {
    scan_references(document);
    for (const std::string_view section : {"secrets", "configs"}) {
      for (const YamlEntry& entry : field_or_empty(document, section).entries)
        if (const std::string name = entry.value.text_of("environment"); !name.empty())
          require(name).is_secret |= section == "secrets";
    }
    for (const YamlEntry& service : field_or_empty(document, "services").entries)
      if (const YamlNode* environment = service.value.find("environment")) add_bare_names(*environment);
  }

  std::vector<UploadVariable> take_variables() {
    // HOME also replaces "~" in paths, where a default would not apply, so it is always required.
    for (UploadVariable& variable : variables_)
      if (variable.name == "HOME") require("HOME");
    return std::move(variables_);
  }

 private:
  // A new variable is optional, with an empty default, until a reference requires it.
  UploadVariable& find_or_add(const std::string& name) {
    const auto found = std::ranges::find(variables_, name, &UploadVariable::name);
    if (found != variables_.end()) return *found;
    return variables_.emplace_back(UploadVariable{name, "", false, false});
  }
  UploadVariable& require(const std::string& name) {
    UploadVariable& variable = find_or_add(name);
    variable.default_value.reset();
    variable.is_missing = !values_.contains(name);
    return variable;
  }

  // Records the variables that the strings below `node` interpolate, with their defaults and whether they are
  // missing.
  void scan_references(const YamlNode& node) {
    for (const YamlEntry& entry : node.entries) scan_references(entry.value);
    for (const YamlNode& item : node.items) scan_references(item);
    if (!node.is_string() || !node.text.contains('$')) return;
    // Both lookups treat defaults as literal text, as the stack rules do.
    VariableLookup without_values;
    without_values.has_literal_defaults = true;
    without_values.value = [&](const std::string& name) -> std::optional<std::string> {
      if (name == kProjectNameVariable) return "";
      find_or_add(name);
      return std::nullopt;
    };
    // One reference without a default makes the variable required. Otherwise, its first non-empty default is
    // kept.
    without_values.on_missing = [&](const std::string& name) { find_or_add(name).default_value.reset(); };
    without_values.on_default = [&](const std::string& name, const std::string& default_value) {
      if (auto& recorded = find_or_add(name).default_value; recorded && recorded->empty())
        recorded = default_value;
    };
    // Only the callbacks matter in both passes. load_upload() reports the errors.
    (void)interpolate(node.text, without_values);
    // A provided value decides whether the variables in its default or alternate value are required.
    VariableLookup with_values;
    with_values.has_literal_defaults = true;
    with_values.value = [&](const std::string& name) -> std::optional<std::string> {
      const auto found = values_.find(name);
      return found == values_.end() ? without_values.value(name) : std::optional(found->second);
    };
    with_values.on_missing = [&](const std::string& name) { find_or_add(name).is_missing = true; };
    (void)interpolate(node.text, with_values);
  }

  // A name without a value is optional: it stays unset unless the user provides it.
  void add_bare_names(const YamlNode& environment) {
    for (const YamlNode& item : environment.items)
      if (item.is_string() && !item.text.contains('=') && !item.text.contains('$')) find_or_add(item.text);
    for (const YamlEntry& entry : environment.entries)
      if (entry.value.is_null()) find_or_add(entry.key);
  }

  const Variables& values_;
  std::vector<UploadVariable> variables_;
};

}  // namespace

std::vector<UploadVariable> list_upload_variables(const UploadedFile& upload) {
  const auto documents = parse_yaml_tree(upload.text);
  if (!documents) return {};
  VariableCollector collector(upload.values);
  for (const YamlNode& document : *documents) collector.scan(document);
  return collector.take_variables();
}

}  // namespace panal::compose
