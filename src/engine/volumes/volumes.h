// Owns the records of the node's volumes. Those of the "local" driver are directories below the data root,
// and the others belong to a VolumeDriver. A crash during a creation or removal never exposes old data under
// a new volume. The class runs on the event loop.
#pragma once
#include <map>
#include <set>

#include "base/signal.h"
#include "engine/events.h"
#include "engine/volumes/device_mounts.h"
#include "engine/volumes/driver.h"
#include "io/database.h"
#include "io/entropy.h"
#include "io/host_files.h"
#include "io/layer_store.h"
#include "model/container.h"
#include "model/id_map.h"
#include "model/volume.h"

namespace panal {

class VolumePlugins;

class Volumes {
 public:
  Volumes(Loop& loop, Entropy& entropy, Database& db, Events& events, LayerStore& layers, HostFiles& files,
          Shares& shares, std::string dir, IdMap ids, SetDirectoryQuota set_quota)
      : loop_(loop),
        entropy_(entropy),
        db_(db),
        events_(events),
        files_(files),
        shares_(shares),
        devices_(loop, layers, shares),
        dir_(std::move(dir)),
        ids_(std::move(ids)),
        set_quota_(std::move(set_quota)) {}
  // Also adopts the directories that have no record, as after a restore from a backup.
  Result<> load();
  // Registers a built-in driver.
  void add_driver(std::string name, std::shared_ptr<VolumeDriver> driver) {
    drivers_[std::move(name)] = std::move(driver);
  }
  // Provides every driver that is not built in. It is null in the simulator.
  VolumePlugins* plugins = nullptr;
  // Returns true if the driver is neither "local" nor another built-in one.
  bool is_plugin(const std::string& driver) const { return driver != "local" && !drivers_.contains(driver); }
  // Removes what an interrupted creation or removal left behind. Call it after load().
  Task<void> remove_orphans();

  // Any volume's data may be on a share.
  Shares& shares() const { return shares_; }
  const std::map<std::string, Volume>& all() const { return volumes_; }
  Result<const Volume*> find(const std::string& name) const;
  // Adds a record for an unknown name if a plugin has such a volume, which another node may have created.
  Task<Result<>> discover(std::string name);
  // Returns the volume of that name, and creates it if necessary. An empty name creates an anonymous volume
  // for `container_id`.
  Task<Result<const Volume*>> ensure(std::string name, std::string driver,
                                     std::map<std::string, std::string> labels,
                                     std::map<std::string, std::string> options, bool& created,
                                     std::string container_id = {});
  // Like ensure(), but keeps the creation time of a volume from Docker, and whether it is anonymous.
  Task<Result<>> import(Volume volume);
  // Deletes the volume and its data without checking for users. With `force`, a missing volume is no error,
  // and a volume whose plugin is missing loses only its record.
  Task<Result<>> remove(std::string name, bool force);
  // Deletes only the record of a volume whose driver no longer has it.
  Result<> forget(const std::string& name);
  // Waits until the set of volumes would survive a power loss.
  Task<Result<>> sync() { return db_.wait_synced(db_.begin_sync()); }
  // Lets an anonymous volume outlive its container. The next daemon would otherwise remove it as an orphan.
  Result<> detach_from_container(const std::string& name);
  // Returns the path of the data, which a driver may change between mounts. A local volume needs a mount only
  // if it has the option "device".
  Task<Result<std::string>> mount(std::string name, std::string container_id);
  // Call it for each container that no longer needs the volume mounted.
  Task<Result<>> release(std::string name, std::string container_id);
  // Call it when the last container has released the volume.
  Task<Result<>> unmount(std::string name);
  // A locked volume cannot be mounted or removed, because its data is being copied. The lock affects only
  // volumes of the "local" driver.
  void lock(const std::string& name) { locked_.insert(name); }
  void unlock(const std::string& name) {
    locked_.erase(name);
    changed.emit(name);
  }
  // Records that a running container was found with this volume mounted.
  void adopt_mount(const std::string& name);

  // Has the name of a volume of the "local" driver that was created or removed, or whose data may have
  // changed. It may also name other volumes. Code that writes to a volume without a lock must emit it.
  Signal<const std::string&> changed;
  // Has a volume that is gone because a person named it in a command. The code of that command emits it.
  Signal<const Volume&> discarded;

 private:
  Result<std::shared_ptr<VolumeDriver>> find_driver(const std::string& name) const;
  std::string default_driver(const std::string& volume_name) const;
  Task<Result<const Volume*>> reuse(Volume existing, std::string requested_driver);
  Task<Result<Volume>> create_with_driver(Volume volume);
  Task<Result<std::string>> mount_with_driver(Volume volume, std::string container_id);
  Task<Result<>> remove_with_driver(Volume volume, bool force);
  bool holds_restored_data(const std::string& name) const;
  void adopt_directory(const std::string& name);
  Result<> create_directory(const Volume& volume) const;

  Loop& loop_;
  Entropy& entropy_;
  Database& db_;
  Events& events_;
  HostFiles& files_;
  Shares& shares_;
  DeviceMounts devices_;
  std::string dir_;
  IdMap ids_;  // the mapped root owns new volumes
  SetDirectoryQuota set_quota_;
  std::map<std::string, Volume> volumes_;
  std::map<std::string, std::shared_ptr<VolumeDriver>> drivers_;  // the built-in ones
  std::set<std::string> mounted_;                                 // those of other drivers than "local"
  std::set<std::string> locked_;
};

}  // namespace panal
