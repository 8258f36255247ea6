// Several files that say something about the same project.
#pragma once
#include <functional>

#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

/// Puts `over` on top of `base`; both are shaped. Tags of `over` stay, since they count for what lies further
/// below.
void merge_object(YamlNode& base, YamlNode overlay, Fields fields);
/// Merges two shaped files as `docker stack deploy` does with several --compose-file options.
void merge_stack_files(YamlNode& base, YamlNode overlay);
/// Of the objects with the same identity, keeps the last one at the position of the first.
void drop_replaced(std::vector<YamlNode>& items, const std::function<std::string(const YamlNode&)>& identity);
/// The same, with the identity that `Field::same` describes.
void drop_replaced(std::vector<YamlNode>& items, const Field& field);
/// Compares two values, ignoring their tags and their positions in the files.
bool has_same_content(const YamlNode& a, const YamlNode& b);
/// Takes out what `!reset` left, and the tags.
void drop_resets(YamlNode& node);
/// Takes out what says nothing: `dns: []`, `tty: false`.
void omit_empty_fields(YamlNode& node, Fields fields);

}  // namespace panal::compose
