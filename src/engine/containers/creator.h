// Turns a create request into a stored container: validates it, merges the image's configuration, and selects
// the name, networks and mounts. A failed creation leaves nothing behind, except that the container remains
// if only the final sync fails. A creation that a crash interrupts leaves no partial container, only files
// and volumes that no container uses.
#pragma once
#include "engine/containers/conmon_pool.h"
#include "engine/containers/container_events.h"
#include "engine/containers/container_links.h"
#include "engine/containers/mount_resolver.h"

namespace panal {

enum class ContainerOrigin { kUser, kSwarm, kBuild, kSystem };

struct CreateResult {
  std::string id;
  std::vector<std::string> warnings;
};

class ContainerCreator {
 public:
  struct Deps {
    Images& images;
    const Networks& networks;
    Records& records;
    ContainerEvents& events;
    ConmonPool& conmon_pool;
    const ContainerLinks& links;
    MountResolver& mount_resolver;
  };
  ContainerCreator(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // An empty name selects a random one. Returns once the record would survive a power loss, if it has to.
  // `platform` selects the variant of a multi-platform image. With an `image_id`, the image's name in
  // `config` is only shown.
  Task<Result<CreateResult>> create(std::string name, ContainerConfig config, HostConfig host,
                                    std::map<std::string, Endpoint> endpoints, ContainerOrigin origin,
                                    std::optional<ImagePlatform> platform, std::string image_id);
  // Stores a stopped container from Docker with its ID, state and complete configuration. The containers that
  // it refers to need not exist yet.
  Task<Result<>> import(Container c);

 private:
  // These two complete the record, and create nothing that needs a rollback.
  Result<> configure(Container& c, const std::optional<ImagePlatform>& platform,
                     std::vector<std::string>& warnings);
  void fill_host_defaults(HostConfig& host);
  Task<Result<LivePtr>> store(Container& c, const ConmonKind& kind);
  Result<LivePtr> make_live(const Container& c);
  Task<void> roll_back(const Container& c);

  const ContainerHost& host_;
  Deps deps_;
  std::vector<std::string> masked_paths_;  // read from the host at the first creation
};

}  // namespace panal
