// Parses YAML 1.2 into a tree that records the source position of every value. It supports tags, aliases,
// merge keys ("<<") and multiple documents. Scalars resolve as in Go's yaml package: `yes` is a string and
// 010 is 8.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

// A source position. Lines and columns start at 1, and are 0 for a generated node. `file` is an index that
// the caller chooses.
struct YamlMark {
  int file = 0;
  int line = 0;
  int column = 0;
};

struct YamlEntry;
struct YamlNode {
  enum class Kind { kNull, kBool, kInteger, kFloat, kString, kList, kMap };
  Kind kind = Kind::kNull;
  std::string text;  // a scalar's value, formatted as in Go
  std::string tag;   // a custom tag such as "!reset"; never a standard tag
  std::vector<YamlNode> items;
  std::vector<YamlEntry> entries;
  YamlMark mark;

  static YamlNode string(std::string text, YamlMark mark = {});
  static YamlNode number(std::string text, YamlMark mark = {});
  static YamlNode boolean(bool value, YamlMark mark = {});
  static YamlNode list(YamlMark mark = {});
  static YamlNode map(YamlMark mark = {});

  bool is_null() const { return kind == Kind::kNull; }
  bool is_string() const { return kind == Kind::kString; }
  bool is_list() const { return kind == Kind::kList; }
  bool is_map() const { return kind == Kind::kMap; }
  bool is_scalar() const { return !is_list() && !is_map(); }
  bool is_true() const { return kind == Kind::kBool && text == "true"; }

  // Returns the value of `key` in a map, or null.
  YamlNode* find(std::string_view key);
  const YamlNode* find(std::string_view key) const;
  // Returns the value of `key`, and appends a null entry if the map has none.
  YamlNode& at(std::string_view key);
  void erase(std::string_view key);
  // Returns the text of the scalar at `key`, or "" if there is none.
  std::string text_of(std::string_view key) const;
};
struct YamlEntry {
  std::string key;
  YamlMark mark;
  YamlNode value;
};

// Parses all documents in `text`. The expansion of aliases is limited, so a small file cannot produce a huge
// tree.
Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, int file = 0);

}  // namespace panal
