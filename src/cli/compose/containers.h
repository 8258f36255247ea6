// The engine as a project's commands see it.
#pragma once
#include <functional>

#include "cli/compose/compose.h"
#include "compose/plan/convergence.h"
#include "compose/plan/requests.h"

namespace panal::compose {

Result<Json> get(const Api& api, const std::string& path);
Result<Json> post(const Api& api, const std::string& path, const Json& body = nullptr);
/// What is not there is removed already.
Result<> remove(const Api& api, const std::string& path);

/// {"label": [...]} as a part of a query.
std::string label_filter(const std::vector<std::string>& labels);

/// Containers of a project, those of `run` among them.
Result<std::vector<ProjectContainer>> list_project_containers(const Api& api, const std::string& project);
Result<std::vector<ProjectContainer>> list_service_containers(const Api& api, const std::string& project,
                                                              const std::string& service);

/// The containers of each service, without those of `run`, from a single request.
using ContainersByService = std::map<std::string, std::vector<ProjectContainer>>;
Result<ContainersByService> list_containers_by_service(const Api& api, const std::string& project);

/// State of a container as inspect tells it.
struct ContainerStatus {
  std::string status;  // "running", "exited" and so on
  std::string health;  // empty: no health check
  int exit_code = 0;
};
Result<ContainerStatus> inspect_status(const Api& api, const std::string& id);

/// Runs something for each at the same time; the first error, after all have ended.
Result<> for_each_parallel(const std::vector<ProjectContainer>& containers,
                           const std::function<Result<>(const ProjectContainer&)>& action);

/// What is said before a command and is about all of it; set once, before it begins.
struct GlobalOptions {
  bool is_quiet = false;       // tell() tells nothing
  bool json_progress = false;  // tell() tells it to programs
  bool dry_run = false;        // --dry-run: nothing changes, so nothing is waited for
  size_t max_parallel = 0;     // requests of for_each_parallel(); 0 has no limit
};
GlobalOptions& global_options();

/// " Container shop-web-1  Started" on standard error.
void report_progress(const std::string& kind, const std::string& name, const std::string& status);

}  // namespace panal::compose
