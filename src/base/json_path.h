// Reads values from JSON documents of unknown shape. A path that does not exist, or a value of another type,
// yields an empty result instead of an error.
#pragma once
#include <initializer_list>

#include "base/json.h"

namespace panal {

// The keys of nested objects, from the outside in. An empty path selects the document itself.
using JsonPath = std::initializer_list<std::string_view>;

// Returns null if the path does not exist.
const Json* find_at(const Json& json, JsonPath path);
// Returns a string as it is, and any other value except null as JSON text.
std::string string_at(const Json& json, JsonPath path);
int64_t int_at(const Json& json, JsonPath path);
bool bool_at(const Json& json, JsonPath path);
const JsonArray& array_at(const Json& json, JsonPath path);
const JsonObject& object_at(const Json& json, JsonPath path);
std::vector<std::string> strings_at(const Json& json, JsonPath path);
std::map<std::string, std::string> string_map_at(const Json& json, JsonPath path);

}  // namespace panal
