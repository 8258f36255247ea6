// What the engine has of a project, and what has to change so that a service is as its file says.
#pragma once
#include <string>
#include <vector>

#include "base/json.h"

namespace panal::compose {

struct Container {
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
Container container_of(const Json& listed);

enum class Recreate { kIfChanged, kNever, kAlways };

struct Target {
  int count = 1;
  std::string hash;           // as Docker Compose 2 makes it
  std::string hash_of_newer;  // as Compose 5 does
  std::string image_id;
  Recreate recreate = Recreate::kIfChanged;
  std::string hash_of_older = {};  // as Panal 0.5.0 made it
};

struct Changes {
  std::vector<Container> keep;
  std::vector<Container> recreate;
  std::vector<Container> remove;
  std::vector<int> create;  // numbers
};
Changes changes_of(std::vector<Container> found, const Target& target);

}  // namespace panal::compose
