// The lines of .env files and of what `env_file` names.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "compose/load/interpolation.h"

namespace panal::compose {

struct EnvLine {
  std::string name;
  std::string value;
};

/// With quotes, comments and variables. Values may name variables of earlier lines; `outside` knows the
/// others and counts before them. A name alone takes its value from there, or is left out. Errors begin with
/// "line N: ". `earlier` has the variables of the files before this one, which its own lines override.
Result<std::vector<EnvLine>> env_lines(std::string_view text, const Lookup& outside,
                                       const Variables& earlier = {});
/// As `docker run --env-file`: all after the "=" is the value.
Result<std::vector<EnvLine>> raw_env_lines(std::string_view text, const Lookup& outside);

}  // namespace panal::compose
