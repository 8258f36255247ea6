// A program that runs containers in place of the engine's own: an OCI runtime that the settings name.
#pragma once
#include <map>
#include <string>
#include <vector>

namespace panal {

struct RuntimeProgram {
  std::string name;               // in the settings
  std::string path;               // or a name that is looked up in PATH
  std::vector<std::string> args;  // before those of each call
  bool operator==(const RuntimeProgram&) const = default;
};
using RuntimePrograms = std::map<std::string, RuntimeProgram>;

}  // namespace panal
