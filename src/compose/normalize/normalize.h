// Checks a file against what may stand in it, and makes the long form of all that is short. Done twice it
// changes nothing more, so it also puts a merged project in order.
#pragma once
#include <string>

#include "compose/spec/dialect.h"
#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

/// Where relative paths begin, and whose home "~" is.
struct Folders {
  std::string here;
  std::string home;
  bool keeps_variables = false;  // texts with a "$" may become anything
  bool keeps_paths = false;      // relative ones stay so
  Dialect dialect = Dialect::kCompose;
  /// The file is not merged yet. Nulls and invalid scalars pass, because another file may replace them.
  bool is_partial = false;

  std::string whole(std::string_view path) const;
};

/// `path` names the value in messages: "services.web".
Result<> shape_object(YamlNode& node, Fields fields, const std::string& path, const Folders& folders,
                      Sources& sources);

}  // namespace panal::compose
