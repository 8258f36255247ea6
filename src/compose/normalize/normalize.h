// Validates a Compose file against the field tables, expands the short syntax, and sorts the fields into
// Compose's order. Normalization is idempotent, so the loader applies it to each file and again to the merged
// model.
#pragma once
#include <string>

#include "compose/spec/dialect.h"
#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

// The settings that control normalization, above all how relative paths and "~" are resolved.
struct NormalizeContext {
  std::string base_dir;
  std::string home_dir;
  bool skip_interpolation = false;    // strings that contain "$" are not validated
  bool skip_path_resolution = false;  // relative paths stay relative
  Dialect dialect = Dialect::kCompose;
  MergeRules merge_rules = MergeRules::kCompose2;
  // The file is not merged yet. Nulls and invalid scalars pass, because another file may replace them.
  bool is_partial = false;
  // Lists keep their repeated items, and each item records its spelling, which is its form in the file before
  // normalization. The merge then decides which items are duplicates.
  bool records_spellings = false;

  // Makes a path from the file absolute, unless `skip_path_resolution` is set.
  Result<std::string> resolve(std::string_view path, const YamlMark& mark, const SourceFiles& sources) const;
};

// Normalizes `node` in place. `path` identifies it in error messages, as in "services.web".
Result<> normalize_object(YamlNode& node, Fields fields, const std::string& path,
                          const NormalizeContext& paths, SourceFiles& sources);

}  // namespace panal::compose
