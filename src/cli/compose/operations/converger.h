// Makes what the engine has equal to what a project's files say.
#pragma once
#include <atomic>
#include <set>

#include "cli/compose/operations/lifecycle.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

struct UpOptions {
  std::vector<std::string> services;  // empty: all
  bool include_dependencies = true;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  RecreatePolicy recreate_dependencies = RecreatePolicy::kIfChanged;
  bool renew_anonymous_volumes = false;
  bool remove_orphans = false;
  bool recreate_volumes = false;  // whose settings changed; their data is lost
  std::map<std::string, int> scale;
  std::string stop_timeout;
  bool quiet_pull = false;
  bool quiet_build = false;
  std::string pull;  // "always", "missing", "never"; empty: as the services say
  bool force_build = false;
  bool allow_build = true;
  bool create_containers = true;  // else only what they need
  bool start_containers = true;   // start() follows make()
  int wait_timeout_seconds = 0;   // 0 is unlimited
};

/// --pull; an error if it is none of the words for it.
Result<std::string> parse_pull_policy(const Args& args);

class Converger {
 public:
  Converger(CommandContext& ctx, const Project& project, UpOptions options)
      : ctx_(ctx), api_(ctx.api), project_(project), options_(std::move(options)) {}

  /// Images, networks, volumes and containers; nothing is started.
  Result<> create_resources();
  /// A container of `run`; its id. `wish`: its service and slug, and what the flags say.
  Result<std::string> create_one_off(ContainerParams params);
  /// Starts the containers in dependency order. Setting `cancelled` ends all waits.
  Result<> start(const std::atomic<bool>* cancelled = nullptr) const;
  /// Waits until all are healthy, or running if they have no health check.
  Result<> wait() const;
  /// In the order of their start.
  const std::vector<std::string>& services() const { return selected_; }

 private:
  Result<> select_services();
  Result<> ensure_networks();
  Result<> ensure_network(const std::string& key);
  Result<> ensure_volumes();
  Result<> handle_orphans();
  Result<> converge_all();
  Result<> converge_service(const std::string& service);
  bool has_lost_namespace(const std::string& service);
  Result<ProjectContainer> create_container(const std::string& service, int number,
                                            const ProjectContainer* replaced);
  Result<> stop_dependents(const std::string& service);
  int replica_count(const std::string& service) const;
  const YamlNode& service_node(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  CommandContext& ctx_;
  const Api& api_;
  const Project& project_;
  UpOptions options_;
  std::vector<std::string> selected_;
  std::set<std::string> requested_;  // named, not only needed by those
  std::set<std::string> recreated_;
  std::map<std::string, std::string> images_;
  ContainerRefsByService running_;
  ContainersByService containers_;  // as make() found them, with the states that it changed
  std::multimap<std::string, std::string>
      restarts_with_;                 // a service and each selected one that restarts with it
  std::vector<std::string> adopted_;  // not selected, but recreated because they share a namespace
};

}  // namespace panal::compose
