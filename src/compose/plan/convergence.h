// Compares the existing containers of a service with its desired state, and decides which to keep, recreate,
// remove and create. The planner is pure; the caller applies the changes.
#pragma once
#include <string>
#include <vector>

namespace panal::compose {

// A container of a project, as described by its Compose labels.
struct ProjectContainer {
  std::string id;
  std::string name;
  std::string service;
  std::string hash;
  std::string version;  // of the Compose that created it
  std::string image_id;
  std::string state;  // such as "running", "exited", "created" or "paused"
  int number = 0;
  bool is_one_off = false;

  bool is_running() const { return state == "running"; }
  // Whether the container must be stopped before it can be removed.
  bool is_active() const { return is_running() || state == "restarting" || state == "paused"; }
};
enum class RecreatePolicy { kIfChanged, kNever, kAlways };

struct DesiredService {
  int count = 1;
  std::string hash;           // the config hash of Docker Compose 2
  std::string compose5_hash;  // the config hash of Docker Compose 5
  std::string image_id;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  // The config hashes of earlier Panal releases. They count as current, so that an upgrade does not recreate
  // containers.
  std::vector<std::string> earlier_hashes = {};
};

struct ContainerChanges {
  std::vector<ProjectContainer> keep;
  std::vector<ProjectContainer> recreate;
  std::vector<ProjectContainer> remove;
  std::vector<int> create;  // replica numbers
};
// When a service is scaled down, outdated containers are removed first, and then those with the highest
// numbers. New containers are numbered after the highest existing one.
ContainerChanges plan_container_changes(std::vector<ProjectContainer> existing,
                                        const DesiredService& desired);

}  // namespace panal::compose
