// Single values and lists of them; see shape.h.
#pragma once
#include "compose/normalize/normalize.h"

namespace panal::compose {

struct FieldContext {
  const Field& field;
  const std::string& path;
  const PathContext& paths;
  SourceFiles& sources;

  /// "FILE:3:5: services.web.user must be a string".
  std::unexpected<Error> invalid(const YamlNode& node, const std::string& reason) const;
};

/// A value whose form holds no further objects.
Result<> normalize_scalar(YamlNode& node, const FieldContext& ctx);
Result<> normalize_string_list(YamlNode& node, const FieldContext& ctx);
Result<> normalize_mapping(YamlNode& node, const FieldContext& ctx);

}  // namespace panal::compose
