// A compose file that came as text alone, from a page: it has no folder around it, and sees no file, variable
// or home of the machine that reads it. What names a file is refused; what asks for a variable is asked back.
#pragma once
#include <optional>

#include "compose/project.h"

namespace panal::compose {

struct SentFile {
  std::string text;
  std::string stack;  // its name
  Variables values;   // that the sender gives
};

/// A variable that the text wants, "${NAME}" or "environment: [NAME]".
struct WantedVariable {
  std::string name;
  std::optional<std::string> fallback;  // what the text has in its place; none: it needs a value
  bool is_missing = false;              // it needs one, and none was given
  bool is_secret = false;               // the content of a secret
};

/// In the order of the text. None if it is no YAML: loading it says why.
std::vector<WantedVariable> wanted_variables(const SentFile& sent);

/// `kForbidden`: the text names a file, which only a command on its own machine can find.
Result<Project> load_sent(const SentFile& sent);

/// What is said about a place in the text.
struct Fault {
  std::string message;
  int line = 0, column = 0;  // 0: about no place
};
Fault fault_of(const std::string& message);

}  // namespace panal::compose
