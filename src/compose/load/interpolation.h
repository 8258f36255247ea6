// Interpolates variables in Compose files and env files. The supported forms are $A, ${A}, ${A:-default},
// ${A:?message} and ${A:+alternate}, the last three also without the colon, and $$ for a literal dollar sign.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "compose/project.h"

namespace panal::compose {

struct VariableLookup {
  std::function<std::optional<std::string>(const std::string&)> value;
  // Called for each variable that is unset and has no default, and for an empty one in ${NAME:?message}.
  std::function<void(const std::string&)> on_missing = [](const std::string&) {};
  // `docker stack deploy` does not expand the default in ${NAME:-default}. A default that contains a nested
  // ${...} is still expanded as a whole.
  bool has_literal_defaults = false;
};

// Returns the text with its variables substituted. Invalid syntax fails with `kInvalid` and the offending
// text as the message. A missing required variable fails with `kNotFound`. If the text grows by more than 1
// MiB, the error is `kTooLarge`.
Result<std::string> interpolate(std::string_view text, const VariableLookup& lookup);

// One use of a variable in a text.
struct VariableReference {
  std::string name;
  std::string default_value;    // the x in ${NAME:-x}
  std::string alternate_value;  // the x in ${NAME:+x}
  bool is_required = false;     // ${NAME:?message}
};
// Returns the references in order of appearance, including those nested in a default or alternate value.
std::vector<VariableReference> find_variable_references(std::string_view text);

}  // namespace panal::compose
