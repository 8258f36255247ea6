// An additional OCI runtime that the daemon's configuration defines by name.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

struct NamedRuntime {
  std::string name;               // its key in the configuration
  std::string path;               // a path, or a name to look up in PATH
  std::vector<std::string> args;  // inserted before the arguments of each call
  bool operator==(const NamedRuntime&) const = default;
};
using NamedRuntimes = std::map<std::string, NamedRuntime>;

}  // namespace panal
