// What a short form stands for: "8080-8081:80-81" are two ports, "./a:/b:ro" is a bind mount. Paths stay as
// they are.
#pragma once
#include <vector>

#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

/// The objects that `text` stands for. The message of an error says what is wrong with it, not where it is.
Result<std::vector<YamlNode>> expand_short_syntax(ShortSyntax syntax, const YamlNode& text);

}  // namespace panal::compose
