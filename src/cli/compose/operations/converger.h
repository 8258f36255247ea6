// Converges the images, networks, volumes and containers on one daemon to a project's definition. Resources
// that match it are left alone, so running it twice changes nothing.
#pragma once
#include <atomic>
#include <set>

#include "cli/compose/operations/images.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/resources.h"

namespace panal::compose {

// A replacement is named "ID_NAME" until the old container is gone, with this many digits of that one's ID.
constexpr size_t kReplacedIdLength = 12;

struct UpOptions {
  std::vector<std::string> services = {};  // empty selects all
  bool include_dependencies = true;
  // Prepares a one-off container of the only service in `services`, and leaves its regular containers alone.
  bool is_one_off = false;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  RecreatePolicy recreate_dependencies = RecreatePolicy::kIfChanged;
  bool renew_anonymous_volumes = false;
  bool remove_orphans = false;
  bool recreate_volumes = false;  // deletes the data of a volume whose definition has changed
  std::map<std::string, int> scale = {};
  client::StopOptions stop = {};
  ImageOptions images = {};
  bool start_containers = true;  // the caller will call start()
  int wait_timeout_seconds = 0;  // 0 is unlimited
};

class Converger {
 public:
  // The converger reads the env files that it needs, if the project was loaded without them.
  Converger(const Context& ctx, Project project, UpOptions options)
      : ctx_(ctx), project_(std::move(project)), options_(std::move(options)) {}

  // Creates or updates images, networks, volumes and containers. It starts nothing, but it stops and removes
  // surplus and outdated containers, and orphans if `remove_orphans` is set.
  Result<> create_resources();
  // Creates a container for `compose run` from an edited copy of the service, and returns its ID. `params`
  // must have the service and the slug.
  Result<std::string> create_one_off(const YamlNode& definition, ContainerParams params);
  // Starts the containers in dependency order. Setting `cancelled` ends all waits.
  Result<> start(const std::atomic<bool>* cancelled = nullptr) const;
  // Waits until the containers of the selected services are ready or have exited with code 0; see
  // wait_until_ready().
  Result<> wait() const;

  // These are complete once create_resources() has succeeded.
  const Project& project() const { return project_; }
  const std::vector<SelectedService>& services() const { return selection_.services; }

 private:
  Result<> refresh_selection();
  Result<> read_env_files();
  Result<> ensure_resources();
  Result<> ensure_other_volumes(const YamlNode& service);
  Result<> handle_orphans();
  Result<> converge_all();
  Result<> converge_service(const std::string& service, RecreatePolicy policy);
  Result<> remove_unused_replacements(const std::string& service);
  Result<ContainerRef> keep_container(const ProjectContainer& container);
  DesiredService desired_state(const std::string& service, RecreatePolicy policy);
  // Adds the config hashes that Compose 5 and earlier Panal releases compute, to recognize their containers.
  void add_other_hashes(const std::string& service, DesiredService& desired);
  YamlNode reloaded_service(const std::string& service, MergeRules rules);
  Result<ContainerRef> create_container(const std::string& service, int number,
                                        const ProjectContainer* replaced);
  Result<> stop_dependents(const std::string& service);
  int replica_count(const std::string& service) const;
  const YamlNode& service_node(const std::string& name) const { return *project_.find_service(name); }

  const Context& ctx_;
  Project project_;
  UpOptions options_;
  Selection selection_;
  // The services whose containers have been recreated, or must be.
  std::set<std::string> recreated_;
  std::map<std::string, ResolvedImages> images_;      // by service
  std::map<std::string, std::string> network_names_;  // as the daemon reports them, by key
  // The current containers of each service, running or not. References such as `network_mode: service:db`
  // resolve to their IDs.
  ContainerRefsByService container_refs_;
  ContainersByService containers_;  // as listed by refresh_selection(), with later state changes
  // From a service to the selected services that restart with it.
  std::multimap<std::string, std::string> restarts_with_;
  std::vector<SelectedService> adopted_;  // not selected, but recreated because they share a namespace
  std::map<MergeRules, Result<YamlNode>> reloaded_services_;  // loaded on first use
};

}  // namespace panal::compose
