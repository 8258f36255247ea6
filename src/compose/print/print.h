// A project's model as text: what `config` shows.
#pragma once
#include <string>

#include "base/yaml_tree.h"

namespace panal::compose {

/// YAML that Docker Compose writes for the same model, and that gives the same model when it is read.
std::string to_yaml(const YamlNode& node);
std::string to_indented_json(const YamlNode& node);

/// The model as `config` shows it: without what says nothing, and so that it can be read again. Where
/// variables are filled in, a `$` that is left is written as `$$`.
enum class OutputFormat { kYaml, kJson };
enum class Interpolation { kApplied, kSkipped };
YamlNode printable_model(const YamlNode& model, OutputFormat format,
                         Interpolation interpolation = Interpolation::kApplied);

}  // namespace panal::compose
