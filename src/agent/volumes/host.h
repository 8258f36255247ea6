// What the cluster volumes need from the container engine: the containers that use a volume, the engine's
// volume records and its events. EngineVolumes implements it on the real engine, and the simulator with fake
// containers. Users are looked up by the volume's ID, because its name can be used again.
#pragma once
#include "io/volume_pool.h"
#include "model/cluster_volume.h"

namespace panal {

// An exclusive claim on a `local` volume. Its owner may repeat it.
struct LocalVolumeLock {
  std::string volume;
  std::string owner;  // Unique among the activities that may run at once.
};

class VolumeHost {
 public:
  virtual ~VolumeHost() = default;

  // ---- Containers

  // Returns the containers that are running or starting with the volume.
  virtual std::vector<VolumeUser> users(const std::string& id) = 0;
  // Stops the users, each with its own grace period, and returns once nothing has the volume mounted. The
  // caller must already refuse new mounts.
  virtual Task<Result<>> stop_users(std::string id) = 0;
  // Starts a container that stop_users() has stopped, unless it belongs to a task.
  virtual Task<void> restart(std::string container_id) = 0;
  // Runs a shell command in each running user that belongs to the service, and stops at the first failure.
  virtual Task<Result<>> run_hook(std::string id, std::string service_id, std::string command) = 0;

  // ---- The engine's volumes

  // Makes the volume known to the engine under its name, and forgets it again. Both are idempotent.
  virtual Task<Result<>> publish(std::string name) = 0;
  virtual void unpublish(const std::string& name) = 0;
  // Returns true if the engine has a volume of this name with any other driver. Callers use it both to detect
  // name conflicts and to check that a `local` volume still exists.
  virtual bool has_other_volume(const std::string& name) = 0;
  // Returns the directory of a `local` volume, and refuses to mount or remove that volume until
  // unlock_local(). It fails if a container uses the volume, if another owner has locked it, or if its data
  // is on another file system.
  virtual Result<std::string> lock_local(const LocalVolumeLock& lock) = 0;
  // Takes over a lock of the previous daemon process. Call it before any container can start.
  virtual void restore_lock(const LocalVolumeLock& lock) = 0;
  // Does nothing unless this owner holds the lock.
  virtual void unlock_local(const LocalVolumeLock& lock) = 0;
  // These two lock the volume, also if they fail later. The first creates an empty one durably. For the
  // second, a missing volume is no error.
  virtual Task<Result<std::string>> create_local(LocalVolumeLock lock, Labels labels) = 0;
  virtual Task<Result<>> remove_local(LocalVolumeLock lock) = 0;

  virtual void emit_event(const std::string& name, const std::string& action, Labels attributes) = 0;

  // Called when users() may have changed, but only for a volume that has been queried or mounted before.
  // NodeVolumes then updates the lease watchdog, and wakes the tasks that wait for a container to exit.
  std::function<void(const std::string& id)> on_users_changed = [](const std::string&) {};
};

}  // namespace panal
