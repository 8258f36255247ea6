// Decides where each service of a project runs. The file decides, and this code does no I/O.
//
//   The service has                              It uses something of a machine  It becomes
//   -------------------------------------------  ------------------------------  ----------------------
//   nothing from the rows below                  either way                      containers at home
//   deploy.replicas                              yes                             containers at home
//   deploy.replicas                              no                              a swarm service
//   placement, a global or job mode, or a        either way                      a swarm service
//   cluster volume
//
// A single replica with a field that only a container can have stays at home if its placement permits that
// node.
#pragma once
#include "base/json.h"
#include "compose/project.h"

namespace panal::compose {

constexpr size_t kMaxSmallFileBytes = 500 << 10, kMaxSmallFilesInMount = 64;

// A file of the project that a swarm service gets in place of a bind mount.
struct SmallFile {
  std::string path = {};     // below the mount; empty if the mount is this file
  std::string content = {};  // in base64
  bool is_executable = false;
  bool is_private = false;  // Not everyone can read it, so it becomes a secret.
};

// What the home knows about the things that a project refers to.
struct MachineFacts {
  std::function<bool(const std::string& name)> is_local_network, is_cluster_volume;
  // Returns nullopt unless the path is a small file of the project, or a directory with a few of them.
  std::function<std::optional<std::vector<SmallFile>>(const std::string& path)> read_small_files;
  bool serves_traefik_labels = false;  // Otherwise, only a proxy on the container's node reads them.
  // Those that are known, by their names in a constraint, such as node.role.
  std::map<std::string, std::string> node_attributes = {};
};

struct ServicePlace {
  bool is_in_swarm = false;
  std::string reason = {};             // a phrase; empty if the service asks for nothing else
  std::vector<std::string> ties = {};  // what it uses of a machine, such as "the volume data"
};

struct ProjectPlaces {
  std::map<std::string, ServicePlace> services = {};
  std::map<std::string, std::vector<SmallFile>> files = {};  // by the source of a swarm service's mount

  bool is_in_swarm(const std::string& service) const {
    return services.contains(service) && services.at(service).is_in_swarm;
  }
};

enum class ProjectForm { kWithHome, kOnlySwarm };
// Fails with all that a swarm service cannot honor.
Result<ProjectPlaces> place_services(const Project& project, ProjectForm form, const MachineFacts& machine);

template <class A>
void fields(A& a, SmallFile& file) {
  a("Path", file.path);
  a("Content", file.content);
  a("Executable", file.is_executable);
  a("Private", file.is_private);
}
template <class A>
void fields(A& a, ServicePlace& place) {
  a("Swarm", place.is_in_swarm);
  a("Reason", place.reason);
  a("Ties", place.ties);
}
template <class A>
void fields(A& a, ProjectPlaces& places) {
  a("Services", places.services);
  a("Files", places.files);
}

}  // namespace panal::compose
