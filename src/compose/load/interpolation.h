// Variables in the text of compose files and .env files: $A, ${A:-else}, ${A:?why}, ${A:+instead}, $$.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::compose {

using Variables = std::map<std::string, std::string>;

struct VariableLookup {
  std::function<std::optional<std::string>(const std::string&)> value;
  /// Told of each variable that has no value and nothing in its place.
  std::function<void(const std::string&)> on_missing = [](const std::string&) {};
  /// Told of each that has no value, and of what the text has in its place.
  std::function<void(const std::string& name, const std::string& operand)> on_default =
      [](const std::string&, const std::string&) {};
  /// `docker stack deploy` does not expand the default in ${NAME:-default}. A nested ${...} is still
  /// expanded.
  bool has_literal_defaults = false;
};

/// The text with its variables' values. A form that does not exist is `kInvalid` with the text as the
/// message; a value that is asked for and missing `kNotFound`. Variables may add 1 MiB to the text; more is
/// `kTooLarge`.
Result<std::string> interpolate(std::string_view text, const VariableLookup& lookup);

/// A variable as a text asks for it.
struct VariableReference {
  std::string name;
  std::string default_value;    // "x" of ${NAME:-x}
  std::string alternate_value;  // "x" of ${NAME:+x}
  bool is_required = false;     // ${NAME:?why}
};
/// In the order of the text, those inside of others' words among them.
std::vector<VariableReference> find_variable_references(std::string_view text);

}  // namespace panal::compose
