#include "compose/normalize/merge.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "base/path.h"
#include "base/text.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

void merge_value(YamlNode& base, YamlNode over, const Field& field);

std::string identity(const YamlNode& node, const std::vector<std::string>& names) {
  std::string out =
      node.text;  // a short form that --no-interpolate has kept, or an env file's path as written
  for (const std::string& name : names) {
    std::string part = node.text_of(name);
    // A config or a device without a target is mounted at its own name.
    if (name == "target") part = clean_path(part.empty() ? node.text_of("source") : part);
    if (part.empty() && name == "host_ip") part = "0.0.0.0";
    if (name == "published" && !node.find(name)) part = "absent";  // Compose tells it from an empty one
    out += part + '\n';
  }
  return out;
}

void merge_texts(YamlNode& base, YamlNode& over, bool may_repeat) {
  std::unordered_set<std::string> present;
  for (const YamlNode& item : base.items) present.insert(item.text);
  for (YamlNode& item : over.items) {
    if (may_repeat || !present.contains(item.text)) base.items.push_back(std::move(item));
  }
}

// The later file's subnets replace the earlier ones. A subnet that both files have keeps its other settings.
void merge_subnets(YamlNode& base, YamlNode& over, const Field& field) {
  std::unordered_map<std::string, YamlNode> earlier;
  for (const YamlNode& item : base.items) earlier.emplace(item.text_of("subnet"), item);
  base.items.clear();
  for (YamlNode& item : over.items) {
    auto same = earlier.extract(item.text_of("subnet"));
    if (same) merge_object(same.mapped(), std::move(item), field.fields);
    base.items.push_back(same ? std::move(same.mapped()) : std::move(item));
  }
}

// A null option keeps the earlier value, but a null label or variable replaces it.
bool ignores_null(const Field& field) {
  return field.form == Form::kNamed || field.name == "options" || field.name == "driver_opts" ||
         field.name == "storage_opt";
}

void merge_entries(YamlNode& base, YamlNode& over, const Field& field) {
  MapIndex index(base);
  for (YamlEntry& entry : over.entries) {
    YamlNode* there = index.find(entry.key);
    if (!there) {
      index.at(entry.key) = std::move(entry.value);
      base.entries.back().mark = entry.mark;
    } else if (field.form == Form::kNamed && there->is_map() && entry.value.is_map() &&
               entry.value.tag.empty()) {
      merge_object(*there, std::move(entry.value), field.fields);
    } else if (!ignores_null(field) || !entry.value.is_null() || !entry.value.tag.empty()) {
      *there = std::move(entry.value);
    }
  }
}

void merge_any(YamlNode& base, YamlNode& over) {
  static constexpr Field kAnything{.name = "x-", .form = Form::kAny};
  if (base.is_list() && over.is_list()) return merge_texts(base, over, true);
  if (!base.is_map() || !over.is_map()) {
    base = std::move(over);
    return;
  }
  MapIndex index(base);
  for (YamlEntry& entry : over.entries) merge_value(index.at(entry.key), std::move(entry.value), kAnything);
}

void merge_value(YamlNode& base, YamlNode over, const Field& field) {
  const bool is_replaced = !over.tag.empty() || base.is_null() || base.tag == "!reset";
  // A log driver's options say nothing to another one.
  const bool is_other_driver = field.name == "logging" && over.find("driver") && base.find("driver") &&
                               over.text_of("driver") != base.text_of("driver");
  if (is_replaced || is_other_driver || field.form == Form::kCommand) {
    base = std::move(over);
    return;
  }
  if (over.is_null()) return;
  switch (field.form) {
    case Form::kObject:
      return merge_object(base, std::move(over), field.fields);
    case Form::kObjects:
      if (field.name == "config") return merge_subnets(base, over, field);
      std::ranges::move(over.items, std::back_inserter(base.items));
      return drop_replaced(base.items, field);
    case Form::kNamed:
    case Form::kPairs:
    case Form::kVariables:
    case Form::kContexts:
    case Form::kLimits:
      return merge_entries(base, over, field);
    case Form::kTexts:
    case Form::kHosts:
    case Form::kKeys:
      return merge_texts(base, over, false);
    case Form::kList:
    case Form::kPaths:
      return merge_texts(base, over, true);
    case Form::kAny:
      return merge_any(base, over);
    default:
      base = std::move(over);
  }
}

}  // namespace

void merge_object(YamlNode& base, YamlNode over, Fields fields) {
  static constexpr Field kExtension{.name = "x-", .form = Form::kAny};
  MapIndex index(base);
  for (YamlEntry& entry : over.entries) {
    const Field* field = field_named(fields, entry.key);
    const bool is_new = !index.find(entry.key);
    merge_value(index.at(entry.key), std::move(entry.value), field ? *field : kExtension);
    if (is_new) base.entries.back().mark = entry.mark;
  }
}

void drop_replaced(std::vector<YamlNode>& items,
                   const std::function<std::string(const YamlNode&)>& identity) {
  std::vector<YamlNode> kept;
  std::unordered_map<std::string, size_t> positions;
  for (YamlNode& item : items) {
    const auto [position, is_new] = positions.emplace(identity(item), kept.size());
    if (is_new) kept.emplace_back();
    kept[position->second] = std::move(item);
  }
  items = std::move(kept);
}

void drop_replaced(std::vector<YamlNode>& items, const Field& field) {
  if (field.same.empty()) return;
  const std::vector<std::string> names = split(field.same, ' ');
  drop_replaced(items, [&](const YamlNode& item) { return identity(item, names); });
}

bool same_content(const YamlNode& a, const YamlNode& b) {
  const auto is_same = [](const YamlEntry& x, const YamlEntry& y) {
    return x.key == y.key && same_content(x.value, y.value);
  };
  return a.kind == b.kind && a.text == b.text && std::ranges::equal(a.items, b.items, same_content) &&
         std::ranges::equal(a.entries, b.entries, is_same);
}

void drop_resets(YamlNode& node) {
  const auto is_reset = [](const YamlNode& value) { return value.tag == "!reset"; };
  std::erase_if(node.items, is_reset);
  std::erase_if(node.entries, [&](const YamlEntry& entry) { return is_reset(entry.value); });
  for (YamlNode& item : node.items) drop_resets(item);
  for (YamlEntry& entry : node.entries) drop_resets(entry.value);
  node.tag.clear();
}

}  // namespace panal::compose
