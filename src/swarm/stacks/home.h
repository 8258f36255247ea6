// What a deployment asks of its project's home. This code does no I/O and keeps no state.
#pragma once
#include "model/home_messages.h"
#include "store/store.h"

namespace panal::stacks {

// The leader repeats an undo's order for this long after its first error.
constexpr std::chrono::minutes kUndoRetryPeriod(10);

ProjectHome make_project_home(const Node& node);
// Returns null if the machine is not in the swarm.
const Node* find_home_node(const Store& store, const ProjectHome& home);
// Returns the names of the projects that have containers on the node.
std::vector<std::string> find_projects_at(const Store& store, const Node& node);
// Returns the address at which the manager `own_id` calls the node.
std::string find_home_address(const Store& store, const Node& node, const std::string& own_id);

// Returns the name that a service at home has among those of its stack, such as "shop_db".
std::string scope_home_service(const StackHistory& history, const std::string& service);
// Returns the name that messages give a service of the stack. In a project with a home, it is that of its
// file.
std::string name_for_user(const StackHistory& history, const std::string& scoped_name);
// Returns the service at home with that name in the stack, or null.
const HomeService* find_home_service(const StackHistory& history, const std::string& scoped_name);
// Whether the service has data of its own, or names one that has.
inline bool uses_storage(const HomeService& service) {
  return service.has_writable_mount || !service.uses.empty();
}
// Whether the service at home is not run again by a rollback or an undo.
bool is_one_time_at_home(const RecordedHome& recorded, const HomeService& service);
// A service that had no container counts as stopped.
const PriorService& find_prior_service(const HomeProgress& progress, const std::string& service);
// Whether the deployment's undo is to leave the service down, because it did not run before.
bool stays_down(const StackDeployment& deployment, const std::string& service);
// Returns the name in the stack of a one-time command that the deployment runs at home, or an empty string.
std::string find_running_home_job(const StackHistory& history, const StackDeployment& deployment);

// Returns null if all have begun.
const HomeStep* find_next_home_step(const StackDeployment& deployment);
// Returns the release that this rollback or undo has replaced at home, or null.
const RecordedHome* find_newer_home(const StackHistory& history, const StackDeployment& deployment);
// Returns the services that the deployment removes from the home.
std::vector<std::string> find_obsolete_at_home(const StackHistory& history,
                                               const StackDeployment& deployment);
// Returns the run that takes the home to the revision of a rollback, or to the base of an undo.
HomeRun make_restore_run(const StackHistory& history, const StackDeployment& deployment);

// Returns the attempts at an undo's last order that have ended with an error, or none once it has worked.
std::vector<const HomeRun*> list_failed_attempts(const StackDeployment& deployment);
// Whether the undo has failed twice, and is still repeated. Users then see the deployment as failed.
bool is_undo_stuck(const StackDeployment& deployment);
// Returns why the undo has failed or is stuck, or an empty string.
std::string describe_undo_error(const StackDeployment& deployment);

// Identifies the open run. Returns an empty string if there is none.
std::string name_open_run(const StackDeployment& deployment);
HomeRequest make_home_request(const Store& store, const StackHistory& history,
                              const StackDeployment& deployment, const Node& node);

// Returns the home's last response about the open run, or null if there is none yet. It calls the function
// only if it needs a new request.
using PollHome = std::function<const Result<HomeResponse>*(
    const Node& node, const std::string& stack, const std::string& key, const std::function<HomeRequest()>&)>;

}  // namespace panal::stacks
