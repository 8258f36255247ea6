// Adapts a model to the output of `compose config`.
#include <algorithm>

#include "compose/print/print.h"
#include "compose/spec/fields.h"

namespace panal::compose {
namespace {

// Writes each "$" as "$$", so that loading the printed file does not interpolate the values again.
void escape_dollars(YamlNode& node) {
  for (YamlNode& item : node.items) escape_dollars(item);
  for (YamlEntry& entry : node.entries) escape_dollars(entry.value);
  if (!node.is_string() || !node.text.contains('$')) return;
  std::string escaped;
  for (const char c : node.text) escaped.append(c == '$' ? 2 : 1, c);
  node.text = std::move(escaped);
}

// Removes `create_host_path: false` from the mounts. The model keeps it only for the hash of Compose 5.
void drop_default_bind_options(YamlNode& service) {
  YamlNode* mounts = service.find("volumes");
  if (!mounts) return;
  for (YamlNode& mount : mounts->items) {
    YamlNode* bind = mount.find("bind");
    if (bind && bind->text_of("create_host_path") == "false") bind->erase("create_host_path");
  }
}

void sort_keys(YamlNode& node) {
  std::ranges::sort(node.entries, {}, &YamlEntry::key);
  for (YamlNode& item : node.items) sort_keys(item);
  for (YamlEntry& entry : node.entries) sort_keys(entry.value);
}

// Adds the zero value of each absent Emit::kAlways field, and sorts the keys into the order of `fields`. This
// matches Compose's JSON output: Go's encoder writes the fields without `omitempty` even if they are absent
// from the file, and writes all keys in the order of the struct.
void add_always_emitted_fields(YamlNode& node, Fields fields) {
  for (const Field& field : fields) {
    YamlNode* member = node.find(field.name);
    if (!member && field.emit == Emit::kAlways && field.is_hashed) {
      member = &node.at(field.name);
      if (field.type == FieldType::kObject) *member = YamlNode::map();
      if (field.type == FieldType::kString) *member = YamlNode::string("");
      if (field.type == FieldType::kInteger || field.type == FieldType::kSize)
        *member = YamlNode::number("0");
    }
    if (!member) continue;
    if (field.type == FieldType::kObject) add_always_emitted_fields(*member, field.fields);
    for (YamlNode& item : member->items) {
      if (field.type == FieldType::kObjectList) add_always_emitted_fields(item, field.fields);
    }
    for (YamlEntry& entry : member->entries) {
      if (field.type == FieldType::kObjectMap && entry.value.is_map())
        add_always_emitted_fields(entry.value, field.fields);
    }
  }
  std::ranges::stable_sort(node.entries, {}, [&](const YamlEntry& entry) {
    const Field* field = find_field(fields, entry.key);
    return field ? field - fields.data() : std::ssize(fields);
  });
}

}  // namespace

YamlNode printable_model(const YamlNode& model, OutputFormat format, Interpolation interpolation) {
  YamlNode out = model;
  for (YamlEntry& section : out.entries) {
    // The contents of the label files have already been merged into `labels`.
    for (YamlEntry& entry : section.value.entries)
      if (interpolation == Interpolation::kApplied) entry.value.erase("label_file");
    if (section.key == "services") {
      for (YamlEntry& entry : section.value.entries) drop_default_bind_options(entry.value);
    }
    if (section.key.starts_with("x-")) sort_keys(section.value);
  }
  if (interpolation == Interpolation::kApplied) escape_dollars(out);
  // Only the JSON output has Go's zero values and sorted top-level keys.
  if (format == OutputFormat::kYaml) return out;
  add_always_emitted_fields(out, kFileSchema);
  std::ranges::sort(out.entries, {}, &YamlEntry::key);
  return out;
}

}  // namespace panal::compose
