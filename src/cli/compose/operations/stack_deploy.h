// Runs a project on a swarm: `panal stack deploy` and `panal compose up --swarm`.
#pragma once
#include "cli/compose/containers.h"
#include "compose/stack/stack.h"

namespace panal::compose {

using MessageSink = std::function<void(const std::string&)>;
/// A line on standard output, at once.
void print_line(const std::string& line);

struct DeployOptions {
  bool prune = false;            // services that the file does not have any more
  bool wait = false;             // until all tasks are as wanted
  int wait_timeout_seconds = 0;  // the longest wait; 0 has no end
  bool force_build = false;      // also what has an image already
  bool dry_run = false;          // the engine changes nothing, so nothing is waited for
  bool allow_build = true;       // else a missing image is an error
  bool quiet_build = false;
  bool check_registry = true;         // whether it has the image of a service that could also be built
  std::string pull;                   // "missing": an image that a service has is not looked up again
  bool include_dependencies = true;   // else nothing waits for them
  std::vector<std::string> services;  // in the order in which they are made; empty: all
  std::map<std::string, RecreatePolicy> recreate;  // by service; without an entry: if it changed
  MessageSink report = print_line;                 // "Creating service shop_web"
  MessageSink warn = compose::warn;
  ReadFile read = read_project_file;                          // contents of secrets and configs
  std::function<bool()> is_cancelled = [] { return false; };  // asked while it waits
};
/// 0; 2 when a service that is waited for was rolled back, with a warning that says why.
Result<int> deploy_stack(CommandContext& ctx, const Project& project, const std::string& stack,
                         const DeployOptions& options);
Result<int> remove_stack(CommandContext& ctx, const std::string& stack);

}  // namespace panal::compose
