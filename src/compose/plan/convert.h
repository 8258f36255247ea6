// Pieces of a model as the engine's API wants them.
#pragma once
#include "base/json.h"
#include "base/yaml_tree.h"

namespace panal::compose {

/// Null: nothing there. Lists and maps of texts, numbers, truth.
JsonArray texts_of(const YamlNode* list);
JsonObject pairs_of(const YamlNode* map);
int64_t number_of(const YamlNode& node);
int64_t number_at(const YamlNode& node, std::string_view name);
int64_t nanoseconds_at(const YamlNode& node, std::string_view name);
bool is_on(const YamlNode& node, std::string_view name);
/// "A=1" of each; a name alone takes a variable of the image away.
JsonArray variables_of(const YamlNode* map);
JsonObject healthcheck(const YamlNode& check);
JsonArray ulimits(const YamlNode& limits);
int64_t billionths(const YamlNode& cpus);
/// Of objects in objects; null: one of them is not there.
const YamlNode* below(const YamlNode& node, std::initializer_list<std::string_view> path);

}  // namespace panal::compose
