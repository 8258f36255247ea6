// The API requests that most Compose commands share, and their progress messages.
#pragma once
#include <functional>

#include "cli/compose/compose.h"
#include "compose/plan/convergence.h"
#include "compose/plan/requests.h"

namespace panal::compose {

Result<Json> get(const Api& api, const std::string& path);
Result<Json> post(const Api& api, const std::string& path, const Json& body = nullptr);
// Succeeds if the resource does not exist.
Result<> remove(const Api& api, const std::string& path);

// Returns the query parameter filters={"label": [...]}.
std::string label_filter(const std::vector<std::string>& labels);

// Returns all containers of a project, including one-off containers.
Result<std::vector<ProjectContainer>> list_project_containers(const Api& api, const std::string& project);
Result<std::vector<ProjectContainer>> list_service_containers(const Api& api, const std::string& project,
                                                              const std::string& service);

// The containers of each service, without one-off containers.
using ContainersByService = std::map<std::string, std::vector<ProjectContainer>>;
Result<ContainersByService> list_containers_by_service(const Api& api, const std::string& project);

// The state of a container, from its inspect response.
struct ContainerStatus {
  std::string status;  // such as "running" or "exited"
  std::string health;  // empty without a health check
  int exit_code = 0;
};
Result<ContainerStatus> inspect_status(const Api& api, const std::string& id);

// Runs `action` for all containers concurrently. Returns the first error after all have finished.
Result<> for_each_parallel(const std::vector<ProjectContainer>& containers,
                           const std::function<Result<>(const ProjectContainer&)>& action);

// The global flags of `panal compose`. They are set once, before the subcommand runs.
struct GlobalOptions {
  bool is_quiet = false;       // --progress quiet
  bool json_progress = false;  // --progress json
  bool dry_run = false;        // --dry-run: nothing changes, so nothing is awaited
  size_t max_parallel = 0;     // --parallel; 0 is unlimited
};
GlobalOptions& global_options();

// Prints a line such as " Container shop-web-1  Started" to standard error.
void report_progress(const std::string& kind, const std::string& name, const std::string& status);

}  // namespace panal::compose
