// Converges the images, networks, volumes and containers on one daemon to a project's definition. Resources
// whose config hash is unchanged are left alone, so running it twice changes nothing.
#pragma once
#include <atomic>
#include <set>

#include "cli/compose/operations/images.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/resources.h"

namespace panal::compose {

struct UpOptions {
  std::vector<std::string> services;  // empty selects all
  bool include_dependencies = true;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  RecreatePolicy recreate_dependencies = RecreatePolicy::kIfChanged;
  bool renew_anonymous_volumes = false;
  bool remove_orphans = false;
  OutdatedVolume outdated_volumes = OutdatedVolume::kKeep;
  std::map<std::string, int> scale;
  client::StopOptions stop;
  ImageOptions images;
  bool create_containers = true;  // if false, only images, networks and volumes
  bool start_containers = true;   // the caller will call start()
  int wait_timeout_seconds = 0;   // 0 is unlimited
};

class Converger {
 public:
  Converger(const Context& ctx, const Project& project, UpOptions options)
      : ctx_(ctx), project_(project), options_(std::move(options)) {}

  // Creates or updates images, networks, volumes and containers. It starts nothing, but it stops and removes
  // surplus and outdated containers, and orphans if `remove_orphans` is set.
  Result<> create_resources();
  // Creates a container for `compose run` and returns its ID. `params` must have the service and the slug.
  Result<std::string> create_one_off(ContainerParams params);
  // Starts the containers in dependency order. Setting `cancelled` ends all waits.
  Result<> start(const std::atomic<bool>* cancelled = nullptr) const;
  // Waits until the containers of the selected services are ready or have exited with code 0; see
  // wait_until_ready().
  Result<> wait() const;
  // Returns the selected services in dependency order.
  const std::vector<std::string>& services() const { return selected_; }

 private:
  Result<> select_services();
  Result<> ensure_networks();

  Result<> handle_orphans();
  Result<> list_containers();
  Result<> converge_all();
  Result<> converge_service(const std::string& service);
  // Adds the config hashes that Compose 5 and earlier Panal releases compute, to recognize their containers.
  void add_other_hashes(const std::string& service, DesiredService& desired);
  YamlNode reloaded_service(const std::string& service, MergeRules rules);
  bool has_lost_namespace(const std::string& service);
  Result<ContainerRef> create_container(const std::string& service, int number,
                                        const ProjectContainer* replaced);
  Result<> stop_dependents(const std::string& service);
  int replica_count(const std::string& service) const;
  const YamlNode& service_node(const std::string& name) const { return *project_.find_service(name); }

  const Context& ctx_;
  const Project& project_;
  UpOptions options_;
  std::vector<std::string> selected_;
  std::set<std::string> requested_;  // selected by name, not only as a dependency
  // The services whose containers have been recreated, or must be.
  std::set<std::string> recreated_;
  // The image ID of each service.
  std::map<std::string, std::string> images_;
  // The current containers of each service, running or not. References such as `network_mode: service:db`
  // resolve to their IDs.
  ContainerRefsByService container_refs_;
  ContainersByService containers_;  // as listed at the start, with later state changes
  // From a service to the selected services that restart with it.
  std::multimap<std::string, std::string> restarts_with_;
  std::vector<std::string> adopted_;  // not selected, but recreated because they share a namespace
  std::map<MergeRules, Result<YamlNode>> reloaded_services_;  // loaded on first use
};

}  // namespace panal::compose
