// What every Compose operation needs: the connection to the daemon and the global flags. A context does not
// change while an operation runs, so threads can share it.
#pragma once
#include <functional>

#include "cli/compose/output/log_printer.h"
#include "client/config.h"
#include "client/containers.h"
#include "compose/plan/convergence.h"

namespace panal::compose {

enum class ProgressMode { kText, kJson, kQuiet };

struct Context {
  client::Client client;
  client::Config config;
  std::string bin_dir;                   // contains the `panal` executable; empty in a sandbox
  client::ConnectionOptions connection;  // selects the same daemon in a child process
  ProgressMode progress = ProgressMode::kText;
  bool dry_run = false;        // `client` only simulates changes, so nothing is awaited
  bool all_resources = false;  // also creates the networks and volumes that no selected service uses
  size_t max_parallel = 0;     // 0 is unlimited

  // Prints a line such as " Container shop-web-1  Started" to standard error. An action is reported before it
  // starts ("Starting") and when it is complete. Ansible takes the first of these for a change, so it must
  // not be reported for a resource that stays as it is.
  void report(const std::string& kind, const std::string& name, const std::string& status) const;
  // Prints a JSON event for a layer of an image that is being pulled. Ansible takes a download for a change.
  void report_layer(const std::string& image, const std::string& layer, const std::string& status) const;
};

using ContainerAction = std::function<Result<>(const ProjectContainer&)>;
// Runs `action` for the containers concurrently, in batches of `ctx.max_parallel` if that is set. Returns the
// first error after all have finished.
Result<> for_each_parallel(const Context& ctx, const std::vector<ProjectContainer>& containers,
                           const ContainerAction& action);

// Treats a missing resource as success, for requests that stop or remove it.
Result<> ignore_not_found(Result<> result);

}  // namespace panal::compose
