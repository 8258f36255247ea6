// YAML 1.2 as people write it by hand: every value with its place in the file, tags, aliases, "<<", several
// documents. Words and numbers are told apart as Go's reader does: `yes` is text, 010 is 8.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

/// Line and column count from 1; 0: made, not read. `file` is the caller's number for the text.
struct YamlMark {
  int file = 0;
  int line = 0;
  int column = 0;
};

struct YamlEntry;
struct YamlNode {
  enum class Kind { kNull, kBool, kInteger, kFloat, kString, kList, kMap };
  Kind kind = Kind::kNull;
  std::string text;  // of a single value, as Go prints it
  std::string tag;   // "!name"; standard ones are done with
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

  /// Of a map; null: there is none.
  YamlNode* find(std::string_view key);
  const YamlNode* find(std::string_view key) const;
  /// The value of `key`, made at the end of the map where there is none.
  YamlNode& at(std::string_view key);
  void erase(std::string_view key);
  /// The text of a single value in a map; "": there is none.
  std::string text_of(std::string_view key) const;
};
struct YamlEntry {
  std::string key;
  YamlMark mark;
  YamlNode value;
};

/// The documents of a text. What aliases repeat has a limit, so a small file stays small.
Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, int file = 0);

}  // namespace panal
