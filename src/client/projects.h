// The projects of `panal deploy`, which only Panal has.
#pragma once
#include "client/client.h"
#include "model/home.h"

namespace panal::client {

struct ProjectInfo {
  struct Home {
    std::string node_id, hostname;  // The ID is empty if the node has left the swarm.
    std::vector<std::string> services;
  };
  std::string name;
  uint64_t service_count = 0;  // of both kinds
  std::optional<Home> home;
  bool is_swarm_project = false;
  std::string last_deployment;
  bool is_settled = false;  // Its last deployment has succeeded, and no other one waits.

  bool has_swarm_services() const { return service_count > (home ? home->services.size() : 0); }
};

struct HomeReleaseInfo {
  HomeRelease release;                  // empty if the revision has none
  std::vector<std::string> containers;  // see RecordedHome
  std::vector<std::string> origins;     // of all releases in the history
};

// Returns those with a home. It returns none for a daemon that is no manager, or has no projects.
Result<std::vector<ProjectInfo>> list_projects(const Client& client);
// Returns the current release of a project whose home is the daemon's node, or an empty one. It is also empty
// for anyone but an admin, who alone can create containers.
Result<HomeRelease> read_local_release(const Client& client, const std::string& name);

class ProjectApi {
 public:
  ProjectApi(const Client& client, const std::string& name);

  // Also succeeds for a name that is not in use.
  Result<ProjectInfo> inspect() const;
  // An empty `revision` selects the latest. It needs an admin.
  Result<HomeReleaseInfo> read_release(const std::string& revision = "") const;
  // Removes the containers at home, and returns warnings.
  Result<std::vector<std::string>> remove_home() const;

 private:
  const Client& client_;
  const std::string path_;
};

}  // namespace panal::client
