// Runs a project on a swarm: `panal stack deploy` and `panal compose up --swarm`.
#pragma once
#include "cli/compose/containers.h"
#include "compose/stack/stack.h"

namespace panal::compose {

using Tell = std::function<void(const std::string&)>;
/// A line on standard output, at once.
void tell_line(const std::string& line);

struct StackWish {
  bool prunes = false;     // services that the file does not have any more
  bool waits = false;      // until all tasks are as wanted
  int seconds = 0;         // the longest wait; 0 has no end
  bool builds = false;     // also what has an image already
  bool rehearses = false;  // the engine changes nothing, so nothing is waited for
  bool may_build = true;   // else a missing image is an error
  bool builds_quietly = false;
  bool asks_registry = true;                 // whether it has the image of a service that could also be built
  std::string pull;                          // "missing": an image that a service has is not looked up again
  bool takes_dependencies = true;            // else nothing waits for them
  std::vector<std::string> services;         // in the order in which they are made; empty: all
  std::map<std::string, Recreate> recreate;  // by service; without an entry: if it changed
  Tell tell = tell_line;                     // "Creating service shop_web"
  Tell warn = compose::warn;
  ReadFile read = read_file;                                 // contents of secrets and configs
  std::function<bool()> is_given_up = [] { return false; };  // asked while it waits
};
/// 0; 2 when a service that is waited for was rolled back, with a warning that says why.
Result<int> deploy_stack(Call& call, const Project& project, const std::string& stack, const StackWish& wish);
Result<int> remove_stack(Call& call, const std::string& stack);

}  // namespace panal::compose
