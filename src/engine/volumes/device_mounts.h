// Mounts the volumes of the "local" driver that have the option "device": a directory, a disk or a share. A
// mount that hangs delays only its own volume and those of the same server.
#pragma once
#include <map>
#include <set>

#include "io/async_mutex.h"
#include "io/layer_store.h"
#include "model/volume.h"

namespace panal {

class Shares;

class DeviceMounts {
 public:
  DeviceMounts(Loop& loop, LayerStore& layers, Shares& shares)
      : loop_(loop), layers_(layers), shares_(shares) {}

  // Does nothing if the volume is mounted.
  Task<Result<>> mount(Volume volume);
  Task<Result<>> unmount(Volume volume);
  // Records that an earlier daemon has mounted the volume.
  void adopt(const std::string& name) { mounted_.insert(name); }

 private:
  Task<Result<>> mount_once(Volume volume);
  std::shared_ptr<AsyncMutex> mutex_of(const std::string& name);

  Loop& loop_;
  LayerStore& layers_;
  Shares& shares_;
  std::set<std::string> mounted_;
  std::map<std::string, std::weak_ptr<AsyncMutex>> mutexes_;  // of the volumes that are changing
};

}  // namespace panal
