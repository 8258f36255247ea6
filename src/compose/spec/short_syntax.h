// Expands the short syntax of Compose files into the long syntax. For example, "8080-8081:80-81" becomes two
// ports, and "./a:/b:ro" becomes a bind mount. Paths are not resolved.
#pragma once
#include <vector>

#include "compose/spec/fields.h"
#include "compose/spec/sources.h"

namespace panal::compose {

// Builds a map of strings, and omits the members whose text is empty.
YamlNode make_string_map(const YamlMark& mark,
                         std::initializer_list<std::pair<std::string_view, std::string>> members);
// Returns the objects that `text` expands to. An error message has no position; the caller adds it.
Result<std::vector<YamlNode>> expand_short_syntax(ShortSyntax syntax, const YamlNode& text);

}  // namespace panal::compose
