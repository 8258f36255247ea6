#include <algorithm>

#include "compose/print/print.h"
#include "compose/spec/fields.h"

namespace panal::compose {
namespace {

void escape(YamlNode& node) {
  for (YamlNode& item : node.items) escape(item);
  for (YamlEntry& entry : node.entries) escape(entry.value);
  if (!node.is_text() || !node.text.contains('$')) return;
  std::string escaped;
  for (const char c : node.text) escaped.append(c == '$' ? 2 : 1, c);
  node.text = std::move(escaped);
}

// The model keeps `create_host_path: false` only for the hash of Compose 5.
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

// JSON has the fields that are always there, too.
void fill_always(YamlNode& node, Fields fields) {
  for (const Field& field : fields) {
    YamlNode* there = node.find(field.name);
    if (!there && field.kept == Kept::kAlways && field.is_hashed) {
      there = &node.at(field.name);
      if (field.form == Form::kObject) *there = YamlNode::map();
      if (field.form == Form::kText) *there = YamlNode::of("");
      if (field.form == Form::kWhole || field.form == Form::kSize) *there = YamlNode::number("0");
    }
    if (!there) continue;
    if (field.form == Form::kObject) fill_always(*there, field.fields);
    for (YamlNode& item : there->items) {
      if (field.form == Form::kObjects) fill_always(item, field.fields);
    }
    for (YamlEntry& entry : there->entries) {
      if (field.form == Form::kNamed && entry.value.is_map()) fill_always(entry.value, field.fields);
    }
  }
  std::ranges::stable_sort(node.entries, {}, [&](const YamlEntry& entry) {
    const Field* field = field_named(fields, entry.key);
    return field ? field - fields.data() : std::ssize(fields);
  });
}

}  // namespace

YamlNode shown_model(const YamlNode& model, ShownAs form, Filling filling) {
  YamlNode out = model;
  for (YamlEntry& section : out.entries) {
    // What label files say stands in the labels already.
    for (YamlEntry& entry : section.value.entries)
      if (filling == Filling::kDone) entry.value.erase("label_file");
    if (section.key == "services") {
      for (YamlEntry& entry : section.value.entries) drop_default_bind_options(entry.value);
    }
    if (section.key.starts_with("x-")) sort_keys(section.value);
  }
  if (filling == Filling::kDone) escape(out);
  if (form == ShownAs::kYaml) return out;
  fill_always(out, kFile);
  std::ranges::sort(out.entries, {}, &YamlEntry::key);
  return out;
}

}  // namespace panal::compose
