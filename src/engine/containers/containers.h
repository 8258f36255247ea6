// The container engine of a node. This class constructs and connects the components, takes them through the
// startup and the shutdown, and forwards the most common calls. Everything runs on the event loop: a mutex
// per container serializes its changes, and readers need no lock. All access to the host goes through the I/O
// interfaces, except that of the log files.
//
// Call load() and adopt() before any other method.
#pragma once
#include "base/signal.h"
#include "engine/containers/container_files.h"
#include "engine/containers/container_streams.h"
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
  // Reconciles the records with the kernel, and begins to watch for exits. It fails only if it cannot watch
  // for them. conmon keeps containers running without a daemon, so this reattaches to those that still run,
  // handles the exits that happened in the meantime, completes interrupted removals, and then applies the
  // restart policies. With `stop_within_seconds` (live-restore is off), it stops the containers that a killed
  // daemon left running. It also removes leftover build containers, and starts removing files that have no
  // record.
  Task<Result<>> adopt(std::optional<int> stop_within_seconds = std::nullopt);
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
  Volumes& volumes() { return mount_resolver_.volumes(); }
  ReadApi& read_api() { return mount_resolver_.read_api; }
  Runtime& runtime() { return host_.runtime; }
  HostFiles& host_files() { return host_.files; }

  Result<LivePtr> find(const std::string& reference) const { return records_.find(reference); }
  const std::map<std::string, LivePtr>& all() const { return records_.all(); }
  std::string dir(const Container& c) const { return host_.paths.dir(c); }
  std::string writable_layer(const Container& c) const { return host_.paths.writable_layer(c); }
  std::string rootfs(const Container& c) const { return host_.paths.rootfs(c); }
  // Returns the profile that inspect shows, or an empty string.
  std::string apparmor_profile_name(const Container& c) const {
    return apparmor_profile_for(c.host, host_.settings.machine);
  }
  Task<Result<CreateResult>> create(std::string name, ContainerConfig config, HostConfig host,
                                    std::map<std::string, Endpoint> endpoints,
                                    ContainerOrigin origin = ContainerOrigin::kUser,
                                    std::optional<ImagePlatform> platform = std::nullopt,
                                    std::string image_id = {}) {
    return creator_.create(std::move(name), std::move(config), std::move(host), std::move(endpoints), origin,
                           std::move(platform), std::move(image_id));
  }
  Task<Result<>> import(Container c) { return creator_.import(std::move(c)); }

  // Emitted after each change of a container's state, health or networks.
  Signal<const Container&> changed;
  // If it is set, a removal awaits it before it deletes anything.
  std::function<Task<void>(LivePtr)> before_removal;

 private:
  Task<void> adopt_container(LivePtr live);

  // Each component depends only on those above it.
  const ContainerHost host_;
  Images& images_;
  Records records_;
  ContainerEvents events_;
  ConmonPool conmon_pool_;
  ContainerLogs logs_;
  ContainerLinks links_;
  EtcFiles etc_files_;
  ContainerMounts mounts_;
  DataDisks disks_;
  ContainerNetworking networking_;
  ContainerStreams streams_;
  Bundles bundles_;
  Execs execs_;
  HealthChecks health_checks_;
  ContainerRemover remover_;
  LifecycleDriver driver_;
  Lifecycle lifecycle_;
  MountResolver mount_resolver_;
  ContainerCreator creator_;
  ContainerUpdates updates_;
  ContainerFiles files_;
};

}  // namespace panal
