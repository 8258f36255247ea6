#include <algorithm>

#include "compose/normalize/merge.h"

namespace panal::compose {
namespace {

bool is_blank_value(const YamlNode& node, const Field& field) {
  if (field.form == Form::kSize && node.text == "0") return true;
  if (field.form == Form::kDuration && node.text == "0s") return true;
  if (node.is_list()) return node.items.empty();
  if (node.is_map()) return node.entries.empty();
  return node.text.empty() || (!node.is_text() && (node.text == "false" || node.text == "0"));
}

}  // namespace

void drop_blank(YamlNode& node, Fields fields) {
  for (YamlEntry& entry : node.entries) {
    const Field* field = field_named(fields, entry.key);
    if (!field) continue;
    if (field->form == Form::kObject) drop_blank(entry.value, field->fields);
    if (field->form == Form::kObjects) {
      for (YamlNode& item : entry.value.items) drop_blank(item, field->fields);
    }
    if (field->form == Form::kNamed) {
      for (YamlEntry& inner : entry.value.entries) drop_blank(inner.value, field->fields);
    }
  }
  std::erase_if(node.entries, [&](const YamlEntry& entry) {
    const Field* field = field_named(fields, entry.key);
    const bool is_object = field && field->form == Form::kObject && entry.value.is_map();
    if (!field) return false;
    if (is_object) return field->kept == Kept::kAlways && entry.value.entries.empty();
    return field->kept == Kept::kFilled ? is_blank_value(entry.value, *field) : entry.value.is_null();
  });
}

}  // namespace panal::compose
