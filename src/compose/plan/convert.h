// Converts values of a normalized model to their representation in the Docker API. The model has already been
// validated, so these functions cannot fail.
#pragma once
#include "base/json.h"
#include "base/yaml_tree.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

// A null pointer or an absent field gives an empty, zero or false result.
std::vector<std::string> texts_of(const YamlNode* list);
std::map<std::string, std::string> texts_by_key(const YamlNode* map);
JsonArray to_string_array(const YamlNode* list);
JsonObject to_string_map(const YamlNode* map);
int64_t to_integer(const YamlNode& node);
int64_t integer_field(const YamlNode& node, std::string_view name);
int64_t nanoseconds_field(const YamlNode& node, std::string_view name);
bool is_enabled(const YamlNode& node, std::string_view name);
// Returns "NAME=VALUE" for each entry. An entry without a value becomes "NAME", which unsets the image's
// variable.
JsonArray to_env_list(const YamlNode* map);
JsonObject to_healthcheck(const YamlNode& check);
JsonArray to_ulimits(const YamlNode& limits);
int64_t to_nano_cpus(const YamlNode& cpus);

}  // namespace panal::compose
