// Checks a file against what may stand in it, and makes the long form of all that is short. Done twice it
// changes nothing more, so it also puts a merged project in order.
#pragma once
#include <string>

#include "compose/spec/dialect.h"
#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

/// Where relative paths begin, and whose home "~" is.
struct PathContext {
  std::string base_dir;
  std::string home_dir;
  bool skip_interpolation = false;    // texts with a "$" may become anything
  bool skip_path_resolution = false;  // relative ones stay so
  Dialect dialect = Dialect::kCompose;
  /// The file is not merged yet. Nulls and invalid scalars pass, because another file may replace them.
  bool is_partial = false;

  std::string resolve(std::string_view path) const;
};

/// `path` names the value in messages: "services.web".
Result<> normalize_object(YamlNode& node, Fields fields, const std::string& path, const PathContext& paths,
                          SourceFiles& sources);

}  // namespace panal::compose
