#include "base/json_path.h"

namespace panal {

const Json* find_at(const Json& json, JsonPath path) {
  const Json* current = &json;
  for (const auto key : path) {
    current = current->is_object() ? current->get_object().if_contains(key) : nullptr;
    if (!current) return nullptr;
  }
  return current;
}

std::string string_at(const Json& json, JsonPath path) {
  const Json* found = find_at(json, path);
  if (!found || found->is_null()) return "";
  return found->is_string() ? str(*found) : dump(*found);
}

int64_t int_at(const Json& json, JsonPath path) {
  const Json* found = find_at(json, path);
  if (!found) return 0;
  // A fraction is truncated, and a floating-point number outside the range of int64_t (2^63) yields 0.
  if (found->is_double())
    return std::abs(found->get_double()) < 0x1p63 ? static_cast<int64_t>(found->get_double()) : 0;
  if (found->is_uint64()) return static_cast<int64_t>(found->get_uint64());
  return found->is_int64() ? found->get_int64() : 0;
}

bool bool_at(const Json& json, JsonPath path) {
  const Json* found = find_at(json, path);
  return found && found->is_bool() && found->get_bool();
}

const JsonArray& array_at(const Json& json, JsonPath path) {
  static const JsonArray kEmpty;
  const Json* found = find_at(json, path);
  return found && found->is_array() ? found->get_array() : kEmpty;
}

const JsonObject& object_at(const Json& json, JsonPath path) {
  static const JsonObject kEmpty;
  const Json* found = find_at(json, path);
  return found && found->is_object() ? found->get_object() : kEmpty;
}

std::vector<std::string> strings_at(const Json& json, JsonPath path) {
  std::vector<std::string> out;
  for (const Json& item : array_at(json, path)) out.push_back(str(item));
  return out;
}

std::map<std::string, std::string> string_map_at(const Json& json, JsonPath path) {
  std::map<std::string, std::string> out;
  for (const auto& [key, value] : object_at(json, path)) out.emplace(key, str(value));
  return out;
}

}  // namespace panal
