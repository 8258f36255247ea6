// Parses env files: `.env`, `--env-file`, and the files in a service's `env_file` and `label_file`. Compose
// and `docker run` have different syntaxes for them, so there are two parsers.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "compose/load/interpolation.h"

namespace panal::compose {

struct EnvEntry {
  std::string name;
  std::string value;
};

// Parses Compose's syntax, which has quotes, comments and interpolation. A variable is looked up in `outer`,
// then in the preceding lines, and then in `earlier`, which holds the variables of the files before this one.
// A name without a value takes its value from the same places, or is omitted. Error messages start with "line
// N: ".
Result<std::vector<EnvEntry>> parse_env_file(std::string_view text, const VariableLookup& outer,
                                             const Variables& earlier = {});
// Parses the syntax of `docker run --env-file`, in which everything after the "=" is the value.
Result<std::vector<EnvEntry>> parse_raw_env_file(std::string_view text, const VariableLookup& outer);

}  // namespace panal::compose
