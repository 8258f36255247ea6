#include "compose/plan/convert.h"

#include <charconv>
#include <cmath>

#include "compose/spec/scalars.h"

namespace panal::compose {

JsonArray texts_of(const YamlNode* list) {
  JsonArray out;
  if (!list) return out;
  for (const YamlNode& item : list->items) out.emplace_back(item.text);
  return out;
}

JsonObject pairs_of(const YamlNode* map) {
  JsonObject out;
  if (!map) return out;
  for (const YamlEntry& entry : map->entries) out[entry.key] = entry.value.text;
  return out;
}

int64_t number_of(const YamlNode& node) { return parse_int(node.text).value_or(0); }
int64_t number_at(const YamlNode& node, std::string_view name) {
  const YamlNode* there = node.find(name);
  return there ? number_of(*there) : 0;
}
int64_t nanoseconds_at(const YamlNode& node, std::string_view name) {
  return duration_of(node.text_of(name)).value_or(Duration(0)).count();
}
bool is_on(const YamlNode& node, std::string_view name) { return node.text_of(name) == "true"; }

JsonArray variables_of(const YamlNode* map) {
  JsonArray out;
  if (!map) return out;
  for (const YamlEntry& entry : map->entries)
    out.emplace_back(entry.value.is_null() ? entry.key : entry.key + "=" + entry.value.text);
  return out;
}

JsonObject healthcheck(const YamlNode& check) {
  if (is_on(check, "disable")) return {{"Test", JsonArray{"NONE"}}};
  return {{"Test", texts_of(check.find("test"))},
          {"Interval", nanoseconds_at(check, "interval")},
          {"Timeout", nanoseconds_at(check, "timeout")},
          {"Retries", number_at(check, "retries")},
          {"StartPeriod", nanoseconds_at(check, "start_period")},
          {"StartInterval", nanoseconds_at(check, "start_interval")}};
}

JsonArray ulimits(const YamlNode& limits) {
  JsonArray out;
  for (const YamlEntry& limit : limits.entries) {
    const bool is_one = limit.value.is_single();
    out.push_back(JsonObject{{"Name", limit.key},
                             {"Soft", is_one ? number_of(limit.value) : number_at(limit.value, "soft")},
                             {"Hard", is_one ? number_of(limit.value) : number_at(limit.value, "hard")}});
  }
  return out;
}

int64_t billionths(const YamlNode& cpus) {
  return std::llround(std::strtod(cpus.text.c_str(), nullptr) * 1e9);
}

const YamlNode* below(const YamlNode& node, std::initializer_list<std::string_view> path) {
  const YamlNode* there = &node;
  for (const std::string_view name : path) {
    there = there->find(name);
    if (!there) return nullptr;
  }
  return there;
}

}  // namespace panal::compose
