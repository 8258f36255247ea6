// Lookups in YAML maps that can have thousands of entries. YamlNode::find() is a linear search.
#pragma once
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/yaml_tree.h"

namespace panal::compose {

// A hash index of a map. While it exists, entries must be added only through it.
class MapIndex {
 public:
  explicit MapIndex(YamlNode& map);

  YamlNode* find(const std::string& key);
  // Appends a null value if the key is absent.
  YamlNode& at(const std::string& key);

 private:
  YamlNode& map_;
  std::unordered_map<std::string, size_t> positions_;
};

// Searches a sorted section of a normalized model in logarithmic time. It falls back to a linear search on a
// miss.
const YamlNode* find_sorted(const YamlNode& map, std::string_view key);

// Follows a path of keys through nested maps. Returns null if any key is absent.
const YamlNode* find_path(const YamlNode& node, const std::vector<std::string_view>& path);

// Returns a node without text, items or entries if the field is absent.
const YamlNode& field_or_empty(const YamlNode& node, std::string_view name);

}  // namespace panal::compose
