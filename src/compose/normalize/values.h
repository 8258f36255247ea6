// Single values and lists of them; see shape.h.
#pragma once
#include "compose/normalize/normalize.h"

namespace panal::compose {

struct Place {
  const Field& field;
  const std::string& path;
  const Folders& folders;
  Sources& sources;

  /// "FILE:3:5: services.web.user must be a string".
  std::unexpected<Error> bad(const YamlNode& node, const std::string& why) const;
};

/// A value whose form holds no further objects.
Result<> shape_single(YamlNode& node, const Place& place);
Result<> shape_texts(YamlNode& node, const Place& place);
Result<> shape_pairs(YamlNode& node, const Place& place);

}  // namespace panal::compose
