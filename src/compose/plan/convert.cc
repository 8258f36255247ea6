#include "compose/plan/convert.h"

#include <charconv>
#include <cmath>

#include "base/time.h"

namespace panal::compose {

std::vector<std::string> texts_of(const YamlNode* list) {
  std::vector<std::string> texts;
  if (list) std::ranges::transform(list->items, std::back_inserter(texts), &YamlNode::text);
  return texts;
}

std::map<std::string, std::string> texts_by_key(const YamlNode* map) {
  std::map<std::string, std::string> texts;
  if (!map) return texts;
  for (const YamlEntry& entry : map->entries) texts[entry.key] = entry.value.text;
  return texts;
}

JsonArray to_string_array(const YamlNode* list) {
  JsonArray out;
  if (!list) return out;
  for (const YamlNode& item : list->items) out.emplace_back(item.text);
  return out;
}

JsonObject to_string_map(const YamlNode* map) {
  JsonObject out;
  if (!map) return out;
  for (const YamlEntry& entry : map->entries) out[entry.key] = entry.value.text;
  return out;
}

int64_t to_integer(const YamlNode& node) { return parse_int(node.text).value_or(0); }
int64_t integer_field(const YamlNode& node, std::string_view name) {
  const YamlNode* found = node.find(name);
  return found ? to_integer(*found) : 0;
}
int64_t nanoseconds_field(const YamlNode& node, std::string_view name) {
  // Normalization has converted the duration to Go's syntax.
  return parse_duration(node.text_of(name)).value_or(Duration(0)).count();
}
bool is_enabled(const YamlNode& node, std::string_view name) { return node.text_of(name) == "true"; }

JsonArray to_env_list(const YamlNode* map) {
  JsonArray out;
  if (!map) return out;
  for (const YamlEntry& entry : map->entries)
    out.emplace_back(entry.value.is_null() ? entry.key : entry.key + "=" + entry.value.text);
  return out;
}

JsonObject to_healthcheck(const YamlNode& check) {
  if (is_enabled(check, "disable")) return {{"Test", JsonArray{"NONE"}}};
  return {{"Test", to_string_array(check.find("test"))},
          {"Interval", nanoseconds_field(check, "interval")},
          {"Timeout", nanoseconds_field(check, "timeout")},
          {"Retries", integer_field(check, "retries")},
          {"StartPeriod", nanoseconds_field(check, "start_period")},
          {"StartInterval", nanoseconds_field(check, "start_interval")}};
}

JsonArray to_ulimits(const YamlNode& limits) {
  JsonArray out;
  for (const YamlEntry& limit : limits.entries) {
    const bool is_single_value = limit.value.is_scalar();
    out.push_back(
        JsonObject{{"Name", limit.key},
                   {"Soft", is_single_value ? to_integer(limit.value) : integer_field(limit.value, "soft")},
                   {"Hard", is_single_value ? to_integer(limit.value) : integer_field(limit.value, "hard")}});
  }
  return out;
}

int64_t to_nano_cpus(const YamlNode& cpus) {
  return std::llround(std::strtod(cpus.text.c_str(), nullptr) * 1e9);
}

}  // namespace panal::compose
