// Compares the existing containers of a service with its desired state, and decides which to keep, recreate,
// remove and create. The planner is pure; the caller applies the changes.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "compose/dependencies.h"

namespace panal::compose {

// A container of a project, as described by its Compose labels and the daemon's container list.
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
  std::vector<Dependency> dependencies = {};  // at the time of its creation
  WallTime created = {};                      // in whole seconds
  std::vector<std::string> networks = {};
  std::map<std::string, std::string> mounts =
      {};                           // the name of the volume, or else the source, by mount path
  std::string mounted_images = {};  // see mounted_images_label(); empty if it has no such label

  bool is_running() const { return state == "running"; }
  // Whether the container must be stopped before it can be removed.
  bool is_active() const { return is_running() || state == "restarting" || state == "paused"; }
};
enum class RecreatePolicy { kIfChanged, kNever, kAlways };

// The image that a mount of the type `image` names at present.
struct MountedImage {
  std::string id;
  WallTime created;
};
using MountedImages = std::map<std::string, MountedImage>;  // by mount path
// Returns "PATH=ID" for each mount, sorted and separated by commas.
std::string mounted_images_label(const MountedImages& images);

// What a service's networks, volumes, secrets and configs stand for. The config hash covers only their keys
// in the file, so it stays the same when a key gets another definition.
struct Attachments {
  // The names under which a container may list each network. The file can name an external one by its ID.
  std::vector<std::set<std::string>> networks = {};
  std::map<std::string, std::string> volumes = {};  // names by mount path
  // The host paths of secrets and configs by mount path. The host path of an injected file is empty.
  std::map<std::string, std::string> files = {};
  std::string project_dir = {};
  MountedImages images = {};
};

struct DesiredService {
  int count = 1;
  std::string hash;           // the config hash of Docker Compose 2
  std::string compose5_hash;  // the config hash of Docker Compose 5
  std::string image_id;
  RecreatePolicy recreate = RecreatePolicy::kIfChanged;
  // The config hashes of earlier Panal releases. They count as current, so that an upgrade does not recreate
  // containers.
  std::vector<std::string> earlier_hashes = {};
  Attachments attachments = {};
  std::set<std::string> with_outdated_files = {};  // the IDs of containers whose injected files have changed
  std::string own_hash =
      {};  // the one that Panal writes: Compose 5's, but with Compose 2's rules for merging files
  std::string manifest_digest = {};  // Since Compose 5.4, the image label has it in place of an index's ID.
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
