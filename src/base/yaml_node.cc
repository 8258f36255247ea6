// Constructors and accessors of YamlNode.
#include <algorithm>

#include "base/yaml_tree.h"

namespace panal {
namespace {

YamlNode make_node(YamlNode::Kind kind, std::string text, YamlMark mark) {
  YamlNode node;
  node.kind = kind;
  node.text = std::move(text);
  node.mark = mark;
  return node;
}

}  // namespace

YamlNode YamlNode::string(std::string text, YamlMark mark) {
  return make_node(Kind::kString, std::move(text), mark);
}
YamlNode YamlNode::number(std::string text, YamlMark mark) {
  // "I" and "N" match Go's spellings Inf and NaN.
  const bool is_integer = text.find_first_of(".eIN") == std::string::npos;
  return make_node(is_integer ? Kind::kInteger : Kind::kFloat, std::move(text), mark);
}
YamlNode YamlNode::boolean(bool value, YamlMark mark) {
  return make_node(Kind::kBool, value ? "true" : "false", mark);
}
YamlNode YamlNode::list(YamlMark mark) { return make_node(Kind::kList, "", mark); }
YamlNode YamlNode::map(YamlMark mark) { return make_node(Kind::kMap, "", mark); }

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
  if (YamlNode* found = find(key)) return *found;
  entries.push_back({std::string(key), mark, {}});
  return entries.back().value;
}
void YamlNode::erase(std::string_view key) {
  std::erase_if(entries, [&](const YamlEntry& entry) { return entry.key == key; });
}
std::string YamlNode::text_of(std::string_view key) const {
  const YamlNode* found = find(key);
  return found && found->is_scalar() ? found->text : "";
}

}  // namespace panal
