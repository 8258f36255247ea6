// What the engine has of a project, and what has to change so that a service is as its file says.
#pragma once
#include <string>
#include <vector>

#include "base/json.h"

namespace panal::compose {

struct ProjectContainer {
  std::string id;
  std::string name;
  std::string service;
  std::string hash;
  std::string version;   // of the program that made it
  std::string image_id;  // that it was made from
  std::string state;     // "running", "exited", "created", "paused" and others
  int number = 0;
  bool is_one_off = false;
};
/// An element of GET /containers/json.
ProjectContainer parse_project_container(const Json& summary);

enum class RecreatePolicy { kIfChanged, kNever, kAlways };

struct DesiredService {
  int count = 1;
  std::string hash;           // as Docker Compose 2 makes it
  std::string compose5_hash;  // as Compose 5 does
  std::string image_id;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  std::string panal05_hash = {};  // as Panal 0.5.0 made it
};

struct ContainerChanges {
  std::vector<ProjectContainer> keep;
  std::vector<ProjectContainer> recreate;
  std::vector<ProjectContainer> remove;
  std::vector<int> create;  // numbers
};
ContainerChanges plan_container_changes(std::vector<ProjectContainer> existing,
                                        const DesiredService& desired);

}  // namespace panal::compose
