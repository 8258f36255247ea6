// Runs a project on a swarm: `panal stack deploy` and `panal compose up --swarm`.
#pragma once
#include "cli/compose/containers.h"
#include "compose/stack/stack.h"

namespace panal::compose {

using MessageSink = std::function<void(const std::string&)>;
// Prints a line to standard output and flushes it.
void print_line(const std::string& line);

struct DeployOptions {
  bool prune = false;            // remove services that are no longer in the file
  bool wait = false;             // wait until all services have converged
  int wait_timeout_seconds = 0;  // 0 is unlimited
  bool force_build = false;      // build images even if they exist
  bool dry_run = false;          // nothing changes, so nothing is awaited
  bool allow_build = true;       // if false, a missing image is an error
  bool quiet_build = false;
  bool check_registry = true;                      // look for a buildable image in the registry first
  std::string pull;                                // "missing" keeps the digest of an unchanged image
  bool include_dependencies = true;                // if false, dependencies are not awaited
  std::vector<std::string> services;               // in deployment order; empty selects all
  std::map<std::string, RecreatePolicy> recreate;  // by service; the default is kIfChanged
  MessageSink report = print_line;                 // progress messages
  MessageSink warn = compose::warn;
  ReadFile read = read_project_file;                          // reads secrets and configs
  std::function<bool()> is_cancelled = [] { return false; };  // polled during waits
};
// Returns the exit code: 0, or 2 if an awaited service was rolled back. A warning then gives the reason.
Result<int> deploy_stack(CommandContext& ctx, const Project& project, const std::string& stack,
                         const DeployOptions& options);
Result<int> remove_stack(CommandContext& ctx, const std::string& stack);

}  // namespace panal::compose
