// Merges normalized Compose files. The field tables decide whether a later value replaces, extends or is
// merged into the earlier one. Compose and `docker stack deploy` have different rules, so each has its own
// entry point.
#pragma once
#include <functional>

#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

// Merges `overlay` into `base`; both must be normalized. The `!reset` and `!override` tags of `overlay` are
// kept, because they also apply when the result is merged over another file.
void merge_object(YamlNode& base, YamlNode overlay, Fields fields);
// Merges two normalized files as `docker stack deploy` does with several --compose-file options.
void merge_stack_files(YamlNode& base, YamlNode overlay);
// Of the objects with the same identity, keeps the last one at the position of the first.
void drop_replaced(std::vector<YamlNode>& items, const std::function<std::string(const YamlNode&)>& identity);
// Like the above, with the identity that `Field::merge_key` describes.
void drop_replaced(std::vector<YamlNode>& items, const Field& field);
// Identifies an item in a set of scalars. A number differs from the string with the same text.
std::string scalar_identity(const YamlNode& item);
// Compares two values, ignoring their tags and their positions in the files. The order of map entries
// matters.
bool has_same_content(const YamlNode& a, const YamlNode& b);
// Removes the values that are tagged `!reset`, and clears all other tags.
void drop_resets(YamlNode& node);
// Removes fields with empty values, such as `dns: []` and `tty: false`. It keeps those that `Field::emit`
// writes even when empty, such as `init: false`, and most empty objects.
void omit_empty_fields(YamlNode& node, Fields fields);

}  // namespace panal::compose
