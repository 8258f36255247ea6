#include <algorithm>

#include "base/yaml_tree.h"

namespace panal {
namespace {

YamlNode made(YamlNode::Kind kind, std::string text, YamlMark mark) {
  YamlNode node;
  node.kind = kind;
  node.text = std::move(text);
  node.mark = mark;
  return node;
}

}  // namespace

YamlNode YamlNode::of(std::string text, YamlMark mark) { return made(Kind::kText, std::move(text), mark); }
YamlNode YamlNode::number(std::string text, YamlMark mark) {
  const bool is_whole = text.find_first_of(".eIN") == std::string::npos;
  return made(is_whole ? Kind::kInteger : Kind::kFloat, std::move(text), mark);
}
YamlNode YamlNode::boolean(bool on, YamlMark mark) { return made(Kind::kBool, on ? "true" : "false", mark); }
YamlNode YamlNode::list(YamlMark mark) { return made(Kind::kList, "", mark); }
YamlNode YamlNode::map(YamlMark mark) { return made(Kind::kMap, "", mark); }

const YamlNode* YamlNode::find(std::string_view key) const {
  for (const YamlEntry& entry : entries) {
    if (entry.key.size() == key.size() && entry.key == key) return &entry.value;
  }
  return nullptr;
}
YamlNode* YamlNode::find(std::string_view key) {
  return const_cast<YamlNode*>(std::as_const(*this).find(key));
}
YamlNode& YamlNode::at(std::string_view key) {
  if (YamlNode* there = find(key)) return *there;
  entries.push_back({std::string(key), mark, {}});
  return entries.back().value;
}
void YamlNode::erase(std::string_view key) {
  std::erase_if(entries, [&](const YamlEntry& entry) { return entry.key == key; });
}
std::string YamlNode::text_of(std::string_view key) const {
  const YamlNode* there = find(key);
  return there && there->is_single() ? there->text : "";
}

}  // namespace panal
