// Owns the node's volumes, which all use the "local" driver and are directories below the data root. A crash
// during a creation or removal never exposes old data under a new volume. The class runs on the event loop.
#pragma once
#include <map>
#include <set>

#include "engine/events.h"
#include "io/async_mutex.h"
#include "io/database.h"
#include "io/entropy.h"
#include "io/host_files.h"
#include "io/layer_store.h"
#include "model/id_map.h"
#include "model/image.h"

namespace panal {

class Volumes {
 public:
  Volumes(Loop& loop, Entropy& entropy, Database& db, Events& events, LayerStore& layers, HostFiles& files,
          std::string dir, IdMap ids, SetDirectoryQuota set_quota)
      : loop_(loop),
        entropy_(entropy),
        db_(db),
        events_(events),
        layers_(layers),
        files_(files),
        dir_(std::move(dir)),
        ids_(std::move(ids)),
        set_quota_(std::move(set_quota)) {}
  Result<> load();
  // Removes what an interrupted creation or removal left behind. Call it after load().
  Task<void> remove_orphans();

  const std::map<std::string, Volume>& all() const { return volumes_; }
  Result<const Volume*> find(const std::string& name) const;
  // Returns the volume of that name, and creates it if necessary. An empty name creates an anonymous volume
  // for `container_id`.
  Task<Result<const Volume*>> ensure(std::string name, std::string driver,
                                     std::map<std::string, std::string> labels,
                                     std::map<std::string, std::string> options, bool& created,
                                     std::string container_id = {});
  // Deletes the volume and its data without checking for users. With `force`, a missing volume is no error.
  Task<Result<>> remove(std::string name, bool force);
  // Waits until the set of volumes would survive a power loss.
  Task<Result<>> sync() { return db_.wait_synced(db_.begin_sync()); }
  // Lets an anonymous volume outlive its container.
  void detach_from_container(const std::string& name);
  // A volume with the options type, device and o is mounted while containers use it. For other volumes these
  // do nothing.
  Task<Result<>> mount(std::string name);
  Task<Result<>> unmount(std::string name);
  // Records that a running container was found with this volume mounted.
  void adopt_mount(const std::string& name) { mounted_.insert(name); }

 private:
  Result<> create_directory(const Volume& volume) const;
  void remove_empty_directory(const std::string& name) const;

  Loop& loop_;
  Entropy& entropy_;
  Database& db_;
  Events& events_;
  LayerStore& layers_;
  HostFiles& files_;
  std::string dir_;
  IdMap ids_;  // the mapped root owns new volumes
  SetDirectoryQuota set_quota_;
  std::map<std::string, Volume> volumes_;
  std::set<std::string> mounted_;
  AsyncMutex mounting_;
};

// Validates the options of the local driver, with Docker's error messages.
Result<> check_volume_options(const std::map<std::string, std::string>& options);

}  // namespace panal
