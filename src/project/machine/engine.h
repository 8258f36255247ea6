// The container engine of a machine, as the code for projects uses it. Requests and inspected objects have
// the form of the Docker API.
#pragma once
#include "base/json_path.h"
#include "compose/plan/requests.h"
#include "project/machine/mover.h"

namespace panal::project {

enum class Resource { kContainer, kImage, kNetwork, kVolume };

struct Mount {
  std::string source =
      {};  // a volume's name or a host path; empty for an anonymous volume that is not made yet
  bool is_writable = false;
  std::string subpath = {};  // in a volume

  std::string location() const { return subpath.empty() ? source : source + "/" + subpath; }
  bool is_path() const { return source.starts_with('/'); }
  bool is_anonymous() const { return source.empty() || (source.size() == 64 && !is_path()); }
  bool operator==(const Mount&) const = default;
};
using Mounts = std::map<std::string, Mount>;  // the bind mounts and volumes, by their path in the container

// A container, or the record of a removed one, which has no ID.
struct Container : compose::ProjectContainer {
  Json inspected;
  std::string project, image, directory;
  std::vector<std::string> compose_files, env_files;
  Mounts sources;
  WallTime started;  // zero if it has never run

  static Container decode(Json inspected);
  // Returns the record that the daemon would store if it removed the container.
  std::string encode_last_run() const;
  std::string label(const std::string& name) const {
    return string_at(inspected, {"Config", "Labels", name});
  }
  // Returns the directory through which the host sees the files of a running container.
  std::string root() const { return "/proc/" + string_at(inspected, {"State", "Pid"}) + "/root"; }
  std::string writable_layer() const { return string_at(inspected, {"GraphDriver", "Data", "UpperDir"}); }
};

struct ServiceImage {
  std::string id = {};               // empty if a dry run would have to build or pull it
  std::string manifest_digest = {};  // see compose::ContainerParams
  std::string mounted_images = {};
};
using ServiceImages = std::map<std::string, ServiceImage>;  // by service

struct ImageRequest {
  std::vector<std::string> services = {};        // at home
  std::vector<std::string> in_swarm = {};        // They are only built, for all of their platforms.
  std::map<std::string, std::string> kept = {};  // the IDs of those that need neither a build nor a pull
  std::set<std::string> built = {};
  bool pulls = false, is_dry_run = false;

  bool needs_registry() const { return !in_swarm.empty() || kept.size() < services.size(); }
};

// What a container has shown since it was created. It serves while it listens on a port that others can
// reach, and passes its health check if it has one.
struct Conduct {
  bool may_have_served = true;  // It is also true if it was unwatched, or took a connection while unhealthy.
  Duration longest_service = {};  // without an interruption
  bool has_connections = false;   // Someone outside it is connected to one of its ports now.
};

class Engine {
 public:
  virtual ~Engine() = default;

  // Returns null if there is no such object.
  virtual Result<Json> inspect(Resource kind, const std::string& name) const = 0;
  // Returns the containers that pass a filter of the container list.
  virtual Result<std::vector<Container>> find(const std::string& filter,
                                              const std::vector<std::string>& values) const = 0;
  // Returns the names of the networks that have the project's label.
  virtual Result<std::vector<std::string>> list_networks(const std::string& project) const = 0;
  // Whether the container has other content in a file that was copied into it.
  virtual bool has_other_files(const Container& container,
                               const std::vector<compose::InjectedFile>& files) const = 0;
  // Whether the node has the image, and no registry has provided it.
  virtual bool is_local_only(const std::string& image_id) const = 0;
  // Whether any process of this machine has bound the port. An empty address stands for all.
  virtual bool is_port_bound(const std::string& /*address*/, uint16_t /*port*/, bool /*is_udp*/) const {
    return false;
  }
  // Returns what the node knows of its attributes, by their names in a placement constraint.
  virtual std::map<std::string, std::string> describe_node() const = 0;
  virtual Result<Conduct> observe(const std::string& id) const = 0;

  // Builds and pulls as Compose does, which moves the tags.
  virtual Result<ServiceImages> provide_images(const compose::Project& project,
                                               const ImageRequest& request) = 0;
  virtual Result<> tag(const std::string& image_id, const std::string& reference) = 0;
  // Removes the images that no container and no kept revision needs.
  virtual Result<> release_images(const std::vector<std::string>& ids) = 0;

  // For a network or a volume.
  virtual Result<> create(Resource kind, const JsonObject& request) = 0;
  // Returns the ID.
  virtual Result<std::string> create_container(const JsonObject& request, const std::string& name,
                                               const std::string& platform) = 0;
  virtual Result<> inject(const std::string& id, const std::vector<compose::InjectedFile>& files) = 0;
  // For a container or a network. Anonymous volumes stay.
  virtual Result<> remove(Resource kind, const std::string& name) = 0;
  virtual Result<> rename(const std::string& id, const std::string& name) = 0;
  virtual Result<> connect(const std::string& network, const std::string& id, const JsonObject& endpoint) = 0;
  virtual Result<> disconnect(const std::string& network, const std::string& id) = 0;
  // Restarts a container in the namespaces of `owner`, which has replaced `former_owner` or is the same.
  virtual Result<> rejoin(const std::string& id, const std::string& former_owner,
                          const std::string& owner) = 0;
  // These two follow the dependencies and run the hooks that `lifecycle` has for the services.
  virtual Result<> stop(const compose::Project& lifecycle, const std::vector<Container>& containers) = 0;
  virtual Result<> start(const compose::Project& lifecycle, const std::vector<std::string>& services) = 0;
  // Runs `work` while the containers are paused, after any pause of a backup. They resume at the deadline,
  // and also if this process or the daemon ends. It fails unless the pause has outlasted the work.
  virtual Result<> while_paused(const std::vector<std::string>& ids, Duration deadline,
                                const std::function<Result<>()>& work) = 0;

  Result<std::vector<Container>> list_containers(const std::string& project) const;
  // Returns an empty string if the node has no such image.
  Result<std::string> find_image_id(const std::string& reference) const;
};

struct Machine {
  Disk& disk;
  Engine& engine;
  DataMover& mover;
  std::function<WallTime()> now;
  std::string data_root, hostname;
  // Shows people what a long step is doing. An empty text ends that.
  std::function<void(const std::string&)> report = [](const std::string&) {};
};

}  // namespace panal::project
