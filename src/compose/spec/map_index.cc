#include "compose/spec/map_index.h"

#include <algorithm>

namespace panal::compose {

MapIndex::MapIndex(YamlNode& map) : map_(map) {
  for (size_t i = 0; i < map.entries.size(); ++i) positions_.emplace(map.entries[i].key, i);
}

YamlNode* MapIndex::find(const std::string& key) {
  const auto position = positions_.find(key);
  return position == positions_.end() ? nullptr : &map_.entries[position->second].value;
}

YamlNode& MapIndex::at(const std::string& key) {
  const auto [position, is_new] = positions_.emplace(key, map_.entries.size());
  if (is_new) map_.entries.push_back({key, map_.mark, {}});
  return map_.entries[position->second].value;
}

const YamlNode* find_sorted(const YamlNode& map, std::string_view key) {
  const auto entry = std::ranges::lower_bound(map.entries, key, {}, &YamlEntry::key);
  return entry != map.entries.end() && entry->key == key ? &entry->value : map.find(key);
}

const YamlNode* find_path(const YamlNode& node, const std::vector<std::string_view>& path) {
  const YamlNode* current = &node;
  for (const std::string_view key : path) {
    current = current->find(key);
    if (!current) return nullptr;
  }
  return current;
}

const YamlNode& field_or_empty(const YamlNode& node, std::string_view name) {
  static const YamlNode kEmpty;
  const YamlNode* found = node.find(name);
  return found ? *found : kEmpty;
}

}  // namespace panal::compose
