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
std::string with_labels(const std::vector<std::string>& labels);

/// Containers of a project, those of `run` among them.
Result<std::vector<Container>> containers_of(const Api& api, const std::string& project);
Result<std::vector<Container>> containers_of_service(const Api& api, const std::string& project,
                                                     const std::string& service);

/// The containers of each service, without those of `run`, from a single request.
using ContainersByService = std::map<std::string, std::vector<Container>>;
Result<ContainersByService> containers_by_service(const Api& api, const std::string& project);

/// State of a container as inspect tells it.
struct State {
  std::string status;  // "running", "exited" and so on
  std::string health;  // empty: no health check
  int exit_code = 0;
};
Result<State> state_of(const Api& api, const std::string& id);

/// Runs something for each at the same time; the first error, after all have ended.
Result<> all_at_once(const std::vector<Container>& containers,
                     const std::function<Result<>(const Container&)>& one);

/// What is said before a command and is about all of it; set once, before it begins.
struct Manners {
  bool is_quiet = false;    // tell() tells nothing
  bool tells_json = false;  // tell() tells it to programs
  bool rehearses = false;   // --dry-run: nothing changes, so nothing is waited for
  size_t most_at_once = 0;  // requests of all_at_once(); 0 has no limit
};
Manners& manners();

/// " Container shop-web-1  Started" on standard error.
void tell(const std::string& what, const std::string& name, const std::string& done);

}  // namespace panal::compose
