// Normalizes the fields that contain no nested objects: scalars, lists of strings and maps of strings. Only
// normalize.cc uses these functions.
#pragma once
#include "compose/normalize/normalize.h"

namespace panal::compose {

// The field that is being normalized, and what is needed to report an error in it.
struct FieldContext {
  const Field& field;
  const std::string& path;
  const NormalizeContext& paths;
  SourceFiles& sources;

  // Returns an error such as "FILE:3:5: services.web.user must be a string".
  std::unexpected<Error> invalid(const YamlNode& node, const std::string& reason) const;
};

Result<> normalize_scalar(YamlNode& node, const FieldContext& ctx);
// Converts a field to a list of strings. This includes commands, health tests, extra hosts and SSH keys.
Result<> normalize_string_list(YamlNode& node, const FieldContext& ctx);
// Converts a map or a list of "KEY=VALUE" to a map of strings that is sorted by key. A key without a value
// stays null in a kEnvMapping field, and in any field before the merge.
Result<> normalize_mapping(YamlNode& node, const FieldContext& ctx);

}  // namespace panal::compose
