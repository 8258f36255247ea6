// Parses flags as pflag does: --name value, --name=value, -n value, -nvalue, and -abc for boolean flags.
// Errors use the wording of the Docker CLI.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct Flag {
  std::string name;
  char shorthand = 0;
  bool is_bool = false;
};

struct Args {
  std::map<std::string, std::vector<std::string>> flags;
  std::vector<std::string> positional;

  bool has(const std::string& name) const { return flags.contains(name); }
  bool get_bool(const std::string& name) const { return has(name) && flags.at(name).back() != "false"; }
  std::string get(const std::string& name, std::string fallback = {}) const {
    return has(name) ? flags.at(name).back() : fallback;
  }
  const std::vector<std::string>& get_list(const std::string& name) const;
};

enum class Positionals { kInterspersed, kStopAtFirst };
Result<Args> parse_flags(const std::vector<std::string>& argv, const std::vector<Flag>& known_flags,
                         Positionals positionals = Positionals::kInterspersed);

}  // namespace panal
