#include "compose/normalize/merge.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "base/path.h"
#include "base/text.h"
#include "compose/normalize/spelling.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

namespace {

void merge_value(YamlNode& base, YamlNode overlay, const Field& field);

// Returns the merge key of a list item, built from its fields in `names`.
std::string identity(const YamlNode& node, const std::vector<std::string>& names) {
  std::string out =
      node.text;  // short syntax that --no-interpolate has kept, or an env file's path as written
  for (const std::string& name : names) {
    std::string part = node.text_of(name);
    // A config or a device without a target is mounted at its own name.
    if (name == "target") part = clean_path(part.empty() ? node.text_of("source") : part);
    if (part.empty() && name == "host_ip") part = "0.0.0.0";
    // Compose distinguishes absent from empty.
    if (name == "published" && !node.find(name)) part = "absent";
    out += part + '\n';
  }
  return out;
}

// Appends the items of `overlay` to `base`. Without `allow_duplicates`, it skips those that `base` already
// has.
void merge_string_lists(YamlNode& base, YamlNode& overlay, bool allow_duplicates) {
  // Under Compose 5's rules, this drops the items that are written exactly like an earlier one, even where
  // duplicates are allowed. Under other rules, it does nothing.
  drop_repeated_spellings(base, overlay);
  std::unordered_set<std::string> present;
  for (const YamlNode& item : base.items) present.insert(scalar_identity(item));
  for (YamlNode& item : overlay.items) {
    if (allow_duplicates || !present.contains(scalar_identity(item))) base.items.push_back(std::move(item));
  }
}

// The later file's subnets replace the earlier ones. A subnet that both files have keeps its other settings.
void merge_subnets(YamlNode& base, YamlNode& overlay, const Field& field) {
  std::unordered_map<std::string, YamlNode> earlier;
  for (const YamlNode& item : base.items) earlier.emplace(item.text_of("subnet"), item);
  base.items.clear();
  for (YamlNode& item : overlay.items) {
    auto match = earlier.extract(item.text_of("subnet"));
    if (match) {
      merge_object(match.mapped(), std::move(item), field.fields);
      base.items.push_back(std::move(match.mapped()));
    } else {
      base.items.push_back(std::move(item));
    }
  }
}

// Returns whether a null entry in a later file leaves the earlier entry of this map unchanged. A null option
// keeps the earlier value, but a null label or variable replaces it.
bool ignores_null(const Field& field) {
  return field.type == FieldType::kObjectMap || field.name == "options" || field.name == "driver_opts" ||
         field.name == "storage_opt";
}

// Merges two maps by key. A later value with a tag, `!reset` or `!override`, always replaces the earlier one.
void merge_entries(YamlNode& base, YamlNode& overlay, const Field& field) {
  MapIndex index(base);
  for (YamlEntry& entry : overlay.entries) {
    YamlNode* found = index.find(entry.key);
    if (!found) {
      index.at(entry.key) = std::move(entry.value);
      base.entries.back().mark = entry.mark;
    } else if (field.type == FieldType::kObjectMap && found->is_map() && entry.value.is_map() &&
               entry.value.tag.empty()) {
      merge_object(*found, std::move(entry.value), field.fields);
    } else if (!ignores_null(field) || !entry.value.is_null() || !entry.value.tag.empty()) {
      *found = std::move(entry.value);
    }
  }
}

// Merges values that have no schema, such as extensions: lists are concatenated, maps are merged by key, and
// any other value is replaced.
void merge_any(YamlNode& base, YamlNode& overlay) {
  static constexpr Field kUntypedField{.name = "x-", .type = FieldType::kAny};
  if (base.is_list() && overlay.is_list())
    return merge_string_lists(base, overlay, /*allow_duplicates=*/true);
  if (!base.is_map() || !overlay.is_map()) {
    base = std::move(overlay);
    return;
  }
  MapIndex index(base);
  for (YamlEntry& entry : overlay.entries)
    merge_value(index.at(entry.key), std::move(entry.value), kUntypedField);
}

// Merges one field of the later file into `base`. An untagged null keeps the earlier value, except that it
// clears a command or an entrypoint.
void merge_value(YamlNode& base, YamlNode overlay, const Field& field) {
  // A tag on the later value is `!reset` or `!override`, and both discard the earlier value.
  const bool is_replaced = !overlay.tag.empty() || base.is_null() || base.tag == "!reset";
  // The options of one log driver do not apply to another.
  const bool changes_driver = field.name == "logging" && overlay.find("driver") && base.find("driver") &&
                              overlay.text_of("driver") != base.text_of("driver");
  if (is_replaced || changes_driver || field.type == FieldType::kCommand) {
    base = std::move(overlay);
    return;
  }
  if (overlay.is_null()) return;
  switch (field.type) {
    case FieldType::kObject:
      return merge_object(base, std::move(overlay), field.fields);
    case FieldType::kObjectList:
      // This is a network's `ipam.config`.
      if (field.name == "config") return merge_subnets(base, overlay, field);
      drop_repeated_spellings(base, overlay);
      std::ranges::move(overlay.items, std::back_inserter(base.items));
      return drop_replaced(base.items, field);
    case FieldType::kObjectMap:
    case FieldType::kMapping:
    case FieldType::kEnvMapping:
    case FieldType::kBuildContexts:
    case FieldType::kUlimits:
      return merge_entries(base, overlay, field);
    case FieldType::kStringSet:
    case FieldType::kExtraHosts:
    case FieldType::kSshKeys:
      return merge_string_lists(base, overlay, /*allow_duplicates=*/false);
    case FieldType::kStringList:
    case FieldType::kPathList:
      return merge_string_lists(base, overlay, /*allow_duplicates=*/true);
    case FieldType::kAny:
      return merge_any(base, overlay);
    default:
      base = std::move(overlay);
  }
}

}  // namespace

void merge_object(YamlNode& base, YamlNode overlay, Fields fields) {
  static constexpr Field kExtension{.name = "x-", .type = FieldType::kAny};
  MapIndex index(base);
  for (YamlEntry& entry : overlay.entries) {
    const Field* field = find_field(fields, entry.key);
    const bool is_new = !index.find(entry.key);
    merge_value(index.at(entry.key), std::move(entry.value), field ? *field : kExtension);
    // at() has appended the entry. It takes the overlay's position in the file, for error messages.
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
  if (field.merge_key.empty()) return;
  const std::vector<std::string> names = split(field.merge_key, ' ');
  drop_replaced(items, [&](const YamlNode& item) { return identity(item, names); });
}

std::string scalar_identity(const YamlNode& item) { return (item.is_string() ? '"' : '#') + item.text; }

bool has_same_content(const YamlNode& a, const YamlNode& b) {
  const auto is_same = [](const YamlEntry& x, const YamlEntry& y) {
    return x.key == y.key && has_same_content(x.value, y.value);
  };
  return a.kind == b.kind && a.text == b.text && std::ranges::equal(a.items, b.items, has_same_content) &&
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

namespace {

// A normalized size or duration is a string, so its zero needs a case of its own.
bool is_empty_value(const YamlNode& node, const Field& field) {
  if (field.type == FieldType::kSize && node.text == "0") return true;
  if (field.type == FieldType::kDuration && node.text == "0s") return true;
  if (node.is_list()) return node.items.empty();
  if (node.is_map()) return node.entries.empty();
  return node.text.empty() || (!node.is_string() && (node.text == "false" || node.text == "0"));
}

}  // namespace

void omit_empty_fields(YamlNode& node, Fields fields) {
  for (YamlEntry& entry : node.entries) {
    const Field* field = find_field(fields, entry.key);
    if (!field) continue;
    if (field->type == FieldType::kObject) omit_empty_fields(entry.value, field->fields);
    if (field->type == FieldType::kObjectList) {
      for (YamlNode& item : entry.value.items) omit_empty_fields(item, field->fields);
    }
    if (field->type == FieldType::kObjectMap) {
      for (YamlEntry& inner : entry.value.entries) omit_empty_fields(inner.value, field->fields);
    }
  }
  std::erase_if(node.entries, [&](const YamlEntry& entry) {
    const Field* field = find_field(fields, entry.key);
    const bool is_object = field && field->type == FieldType::kObject && entry.value.is_map();
    if (!field) return false;
    // An empty object such as `volume: {}` stays, because its presence affects the config hash. With
    // Emit::kAlways, the hash is the same either way, so the object is dropped.
    if (is_object) return field->emit == Emit::kAlways && entry.value.entries.empty();
    return field->emit == Emit::kIfNonEmpty ? is_empty_value(entry.value, *field) : entry.value.is_null();
  });
}

}  // namespace panal::compose
