// The container engine of a node. This class only constructs and connects the components, and forwards the
// most common calls. Everything runs on the event loop: a mutex per container serializes its changes, and
// readers need no lock. All access to the host goes through the I/O interfaces, except that of the log files.
//
// Call load() and adopt() before any other method.
#pragma once
#include "base/signal.h"
#include "engine/containers/adopter.h"
#include "engine/containers/container_files.h"
#include "engine/containers/container_updates.h"
#include "engine/containers/creator.h"

namespace panal {

class Containers {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Runtime& runtime;
    HostFiles& files;
    LayerStore& layers;
    RootfsFiles& rootfs_files;
    Database& db;
    Events& events;
    Images& images;
    Networks& networks;
    Volumes& volumes;
  };
  Containers(Deps deps, ContainerSettings settings);
  Containers(const Containers&) = delete;
  Containers& operator=(const Containers&) = delete;
  ~Containers();

  Result<> load();
  Task<Result<>> adopt(std::optional<int> stop_within_seconds = std::nullopt) {
    return adopter_.run(stop_within_seconds);
  }
  // Writes all pending records, and starts no more work. Running containers are not affected.
  void shutdown();
  // Returns whether all background tasks have ended, which the destructor requires.
  bool is_idle() const;

  const Records& records() const { return records_; }
  const ContainerLinks& links() const { return links_; }
  Lifecycle& lifecycle() { return lifecycle_; }
  ContainerUpdates& updates() { return updates_; }
  ContainerNetworking& networking() { return networking_; }
  ContainerStreams& streams() { return streams_; }
  ContainerFiles& files() { return files_; }
  ContainerLogs& logs() { return logs_; }
  ContainerEvents& events() { return events_; }
  Execs& execs() { return execs_; }
  const Execs& execs() const { return execs_; }
  Runtime& runtime() { return deps_.runtime; }
  HostFiles& host_files() { return deps_.files; }

  Result<LivePtr> find(const std::string& reference) const { return records_.find(reference); }
  const std::map<std::string, LivePtr>& all() const { return records_.all(); }
  std::string dir(const Container& c) const { return paths_.dir(c); }
  std::string rootfs(const Container& c) const { return paths_.rootfs(c); }
  // Returns the profile that inspect shows, or an empty string.
  std::string apparmor_profile_name(const Container& c) const {
    return apparmor_profile_for(c.host, settings_.machine);
  }
  Task<Result<CreateResult>> create(std::string name, ContainerConfig config, HostConfig host,
                                    std::map<std::string, Endpoint> endpoints,
                                    ContainerOrigin origin = ContainerOrigin::kUser,
                                    std::optional<ImagePlatform> platform = std::nullopt) {
    return creator_.create(std::move(name), std::move(config), std::move(host), std::move(endpoints), origin,
                           std::move(platform));
  }

  // Emitted after each change of a container's state, health or networks.
  Signal<const Container&> changed;

 private:
  // Each component depends only on those above it.
  Deps deps_;
  ContainerSettings settings_;
  ContainerPaths paths_;
  Records records_;
  ContainerEvents events_;
  ConmonPool conmon_pool_;
  ContainerLogs logs_;
  ContainerLinks links_;
  EtcFiles etc_files_;
  ContainerNamespaces namespaces_;
  ContainerMounts mounts_;
  RootfsLeases leases_;
  ContainerNetworking networking_;
  ContainerStreams streams_;
  Bundles bundles_;
  Execs execs_;
  HealthChecks health_checks_;
  ContainerRemover remover_;
  LifecycleDriver driver_;
  Lifecycle lifecycle_;
  ContainerAdopter adopter_;
  MountResolver mount_resolver_;
  ContainerCreator creator_;
  ContainerUpdates updates_;
  ContainerFiles files_;
};

}  // namespace panal
