// The lines of .env files and of what `env_file` names.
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

/// With quotes, comments and variables. Values may name variables of earlier lines; `outside` knows the
/// others and counts before them. A name alone takes its value from there, or is left out. Errors begin with
/// "line N: ". `earlier` has the variables of the files before this one, which its own lines override.
Result<std::vector<EnvEntry>> parse_env_file(std::string_view text, const VariableLookup& outer,
                                             const Variables& earlier = {});
/// As `docker run --env-file`: all after the "=" is the value.
Result<std::vector<EnvEntry>> parse_raw_env_file(std::string_view text, const VariableLookup& outer);

}  // namespace panal::compose
