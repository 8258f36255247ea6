// A program that runs containers in place of the engine's own: an OCI runtime that the settings name.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

struct NamedRuntime {
  std::string name;               // in the settings
  std::string path;               // or a name that is looked up in PATH
  std::vector<std::string> args;  // before those of each call
  bool operator==(const NamedRuntime&) const = default;
};
using NamedRuntimes = std::map<std::string, NamedRuntime>;

}  // namespace panal
