// Decides which services, containers, networks and volumes a Compose command acts on, from the files, the
// enabled profiles, the services on the command line and the daemon's state. Every command uses this
// function, and it is pure.
#pragma once
#include "compose/plan/convergence.h"
#include "compose/project.h"

namespace panal::compose {

// What a command does with its selection. Without service names, it selects the enabled services.
enum class SelectionKind {
  kDefinitions,  // build, pull, push and config: needs no containers, and skips absent dependencies
  kConverge,     // up, create, scale and watch
  kRun,          // like kConverge, but leaves the named service's own containers alone
  kStart,        // like kConverge, it adds the dependencies
  kRestart,      // adds the services that depend on the selected ones with `restart: true`
  kControl,      // stop, pause, unpause, rm and logs
  kKill,         // adds one-off containers
  kDown,
  kInspect,  // ps, exec and the like: also sees one-off containers, orphans and inactive profiles
};

struct SelectionRequest {
  SelectionKind kind = SelectionKind::kInspect;
  std::vector<std::string> services = {};  // from the command line; the loader has enabled their profiles
  bool follows_dependencies = true;        // false for --no-deps
  bool includes_orphans = false;           // --remove-orphans of `down` and `kill`
  bool all_resources = false;              // --all-resources
  // The user has named the project and no file, so each service that has a container counts as enabled. This
  // is implied if the project has no files.
  bool selects_by_labels = false;
};

// A network or volume that has the project's label.
struct ProjectResource {
  std::string name;
  std::string key;  // in the file from which it was created
};

struct ActualState {
  std::vector<ProjectContainer> containers = {};
  // Only the commands that remove or list existing resources need these.
  std::vector<ProjectResource> networks = {};
  std::vector<ProjectResource> volumes = {};
};

struct SelectedService {
  std::string name;
  bool is_named = false;  // on the command line, which names all services if it names none
  // What the service waits for before it starts, as far as the command starts these services too. They come
  // from the container's label if the files do not enable the service, and never form a cycle.
  std::vector<Dependency> dependencies = {};
};

struct Selection {
  std::vector<SelectedService> services = {};  // each follows its dependencies
  std::vector<ProjectContainer> containers = {};
  // The containers of services that the files do not define, and one-off containers that have exited.
  std::vector<ProjectContainer> orphans = {};
  // kConverge and kRun: the other services that run in a selected service's namespace, in dependency order.
  std::vector<SelectedService> namespace_users = {};
  // kConverge and kRun: the keys of the resources to create. kDown and kInspect: the names of existing ones.
  std::set<std::string> networks = {};
  std::set<std::string> volumes = {};
  // The services whose anonymous volumes --volumes deletes.
  std::set<std::string> anonymous_volume_owners = {};
  bool is_by_labels = false;  // see `SelectionRequest::selects_by_labels`

  std::vector<std::string> service_names() const;
};

// Fails if a named service, or a dependency that kConverge or kRun requires, does not exist.
Result<Selection> select_targets(const Project& project, const SelectionRequest& request,
                                 const ActualState& actual);

// Groups containers for stopping. No container depends on one in its own group or in an earlier group.
std::vector<std::vector<ProjectContainer>> group_by_stop_order(
    const Project& project, const std::vector<ProjectContainer>& containers);

// Returns the keys of the top-level volumes that the service mounts.
std::set<std::string> volume_keys_of(const YamlNode& service);

}  // namespace panal::compose
