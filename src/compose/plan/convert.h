// Pieces of a model as the engine's API wants them.
#pragma once
#include "base/json.h"
#include "base/yaml_tree.h"

namespace panal::compose {

/// Null: nothing there. Lists and maps of texts, numbers, truth.
JsonArray to_string_array(const YamlNode* list);
JsonObject to_string_map(const YamlNode* map);
int64_t to_integer(const YamlNode& node);
int64_t integer_field(const YamlNode& node, std::string_view name);
int64_t nanoseconds_field(const YamlNode& node, std::string_view name);
bool is_enabled(const YamlNode& node, std::string_view name);
/// "A=1" of each; a name alone takes a variable of the image away.
JsonArray to_env_list(const YamlNode* map);
JsonObject to_healthcheck(const YamlNode& check);
JsonArray to_ulimits(const YamlNode& limits);
int64_t to_nano_cpus(const YamlNode& cpus);
/// Of objects in objects; null: one of them is not there.
const YamlNode* find_path(const YamlNode& node, std::initializer_list<std::string_view> path);

}  // namespace panal::compose
