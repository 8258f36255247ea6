// Prints a project's model as YAML or JSON, for `compose config` and `stack config`. Loading the output again
// gives the same model.
#pragma once
#include <string>

#include "base/yaml_tree.h"

namespace panal::compose {

// Returns the YAML that Docker Compose writes for the same model.
std::string to_yaml(const YamlNode& node);
std::string to_indented_json(const YamlNode& node);

enum class OutputFormat { kYaml, kJson };
enum class Interpolation { kApplied, kSkipped };
// Prepares a model for printing by removing internal fields. If interpolation was applied, each remaining `$`
// is escaped as `$$`.
YamlNode printable_model(const YamlNode& model, OutputFormat format,
                         Interpolation interpolation = Interpolation::kApplied);

}  // namespace panal::compose
