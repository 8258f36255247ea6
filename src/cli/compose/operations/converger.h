// Makes what the engine has equal to what a project's files say.
#pragma once
#include <atomic>
#include <set>

#include "cli/compose/operations/lifecycle.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

struct UpWish {
  std::vector<std::string> services;  // empty: all
  bool takes_dependencies = true;
  Recreate recreate = Recreate::kIfChanged;
  Recreate recreate_dependencies = Recreate::kIfChanged;
  bool renews_anonymous_volumes = false;
  bool removes_orphans = false;
  bool replaces_volumes = false;  // whose settings changed; their data is lost
  std::map<std::string, int> scale;
  std::string seconds_to_stop;
  bool pulls_quietly = false;
  bool builds_quietly = false;
  std::string pull;  // "always", "missing", "never"; empty: as the services say
  bool builds = false;
  bool may_build = true;
  bool makes_containers = true;   // else only what they need
  bool starts_containers = true;  // start() follows make()
  int wait_timeout_seconds = 0;   // 0 is unlimited
};

/// --pull; an error if it is none of the words for it.
Result<std::string> pull_of(const Args& args);

class Up {
 public:
  Up(Call& call, const Project& project, UpWish wish)
      : call_(call), api_(call.api), project_(project), wish_(std::move(wish)) {}

  /// Images, networks, volumes and containers; nothing is started.
  Result<> make();
  /// A container of `run`; its id. `wish`: its service and slug, and what the flags say.
  Result<std::string> create_one_off(ContainerWish wish);
  /// Starts the containers in dependency order. Setting `cancelled` ends all waits.
  Result<> start(const std::atomic<bool>* cancelled = nullptr) const;
  /// Waits until all are healthy, or running if they have no health check.
  Result<> wait() const;
  /// In the order of their start.
  const std::vector<std::string>& services() const { return names_; }

 private:
  Result<> choose_services();
  Result<> make_networks();
  Result<> make_network(const std::string& key);
  Result<> make_volumes();
  Result<> handle_orphans();
  Result<> converge_all();
  Result<> converge(const std::string& service);
  bool has_lost_namespace(const std::string& service);
  Result<Container> create(const std::string& service, int number, const Container* replaced);
  Result<> stop_dependents(const std::string& service);
  int count_of(const std::string& service) const;
  const YamlNode& service_node(const std::string& name) const {
    return *find_sorted(project_.section("services"), name);
  }

  Call& call_;
  const Api& api_;
  const Project& project_;
  UpWish wish_;
  std::vector<std::string> names_;
  std::set<std::string> wanted_;  // named, not only needed by those
  std::set<std::string> recreated_;
  std::map<std::string, std::string> images_;
  RunningServices running_;
  ContainersByService containers_;  // as make() found them, with the states that it changed
  std::multimap<std::string, std::string>
      restarts_with_;                 // a service and each selected one that restarts with it
  std::vector<std::string> adopted_;  // not selected, but recreated because they share a namespace
};

}  // namespace panal::compose
