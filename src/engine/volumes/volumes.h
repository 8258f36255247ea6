// The node's volumes (driver "local"): folders below the data root.
#pragma once
#include <map>
#include <set>

#include "engine/events.h"
#include "io/async_mutex.h"
#include "io/database.h"
#include "io/entropy.h"
#include "io/layer_store.h"
#include "model/id_map.h"
#include "model/image.h"

namespace panal {

class Volumes {
 public:
  Volumes(Loop& loop, Entropy& entropy, Database& db, Events& events, LayerStore& layers, std::string dir,
          IdMap ids, SetDirectoryQuota set_quota)
      : loop_(loop),
        entropy_(entropy),
        db_(db),
        events_(events),
        layers_(layers),
        dir_(std::move(dir)),
        ids_(std::move(ids)),
        set_quota_(std::move(set_quota)) {}
  Result<> load();
  /// After load(): clears away what a crash left half made or half removed.
  Task<void> remove_orphans();

  const std::map<std::string, Volume>& all() const { return volumes_; }
  Result<const Volume*> find(const std::string& name) const;
  /// An existing volume of that name is returned as it is. An empty name makes an anonymous one, for the
  /// container `made_for`.
  Task<Result<const Volume*>> ensure(std::string name, std::string driver,
                                     std::map<std::string, std::string> labels,
                                     std::map<std::string, std::string> options, bool& created,
                                     std::string container_id = {});
  Task<Result<>> remove(std::string name, bool force);
  /// Which volumes there are lasts beyond a crash of the machine from now on.
  Task<Result<>> sync() { return db_.wait_synced(db_.begin_sync()); }
  /// An anonymous volume outlives its container.
  Task<void> detach_from_container(std::string name);
  /// A volume with options of the driver (type, device, o) is mounted while containers use it; others are
  /// just folders.
  Task<Result<>> mount(std::string name);
  Task<Result<>> unmount(std::string name);
  /// A running container was found that has it mounted.
  void adopt_mount(const std::string& name) { mounted_.insert(name); }

 private:
  Result<> create_directory(const Volume& volume) const;

  Loop& loop_;
  Entropy& entropy_;
  Database& db_;
  Events& events_;
  LayerStore& layers_;
  std::string dir_;
  IdMap ids_;  // whose root owns new volumes
  SetDirectoryQuota set_quota_;
  std::map<std::string, Volume> volumes_;
  std::set<std::string> mounted_;
  AsyncMutex mounting_;
};

/// What the local driver takes as options, with Docker's words.
Result<> check_volume_options(const std::map<std::string, std::string>& options);

}  // namespace panal
