// Decides whether a task or a container may use a `panal` volume on this node, and creates and removes the
// volumes that no swarm manages. A volume is usable only on its primary, with the data of the current epoch
// and a valid lease, and while no move or restore needs it.
#pragma once
#include "agent/volumes/lease_guard.h"

namespace panal {

class VolumeAccess {
 public:
  // `run_copy` starts the reconciler of a new copy.
  VolumeAccess(const VolumeContext& context, LeaseGuard& leases, std::function<void(CopyPtr)> run_copy)
      : context_(context), leases_(leases), run_copy_(std::move(run_copy)) {}

  // Call it once the node knows whether it is in a swarm. Requests wait until then.
  void open();

  // Returns what the task has to wait for, or an empty string if it may start. The task must also wait for
  // each container on its volumes for which `is_predecessor` returns true.
  std::string wait_reason(const ClusterTask& task,
                          const std::function<bool(const std::string&)>& is_predecessor) const;
  // Returns why a restore has stopped this container, or an empty string. The worker then reports the task as
  // shut down instead of failed, so that it is replaced whatever its restart policy is.
  std::string stop_reason(const std::string& container_id) const;

  // Returns true if the name belongs to a copy on this node or to a cluster volume.
  bool owns(const std::string& name) const;
  // Admits a container that is about to start, and returns the volume's ID. The host must count the container
  // as a user before it yields to the event loop.
  Task<Result<std::string>> acquire(std::string name, VolumeUser user);
  // Waits briefly until this node's copy is a ready primary. The first use of an orphaned copy makes it a
  // standalone volume.
  Task<Result<CopyPtr>> find_primary(std::string name);

  // Returns the copy of that name, and fails if another node is the primary. Without a copy, it creates the
  // volume outside a swarm, claims it on a manager, and fails on a worker.
  Task<Result<CopyPtr>> ensure(std::string name, Labels labels, Labels options);
  // Converts the `local` volume of this name to the `panal` driver. Fails on a node that is in a swarm.
  Task<Result<>> adopt(std::string name, Labels labels, Labels options);
  // Removes a copy that no swarm manages.
  Task<Result<>> remove(std::string name);

 private:
  std::string write_block_reason(const VolumeCopy& copy) const;
  Error not_here_error(const std::string& name) const;
  Task<Result<CopyPtr>> create_standalone(std::string name, Labels labels, Labels options,
                                          VolumeOperationKind kind);

  const VolumeContext& context_;
  LeaseGuard& leases_;
  const std::function<void(CopyPtr)> run_copy_;
  bool is_open_ = false;
};

}  // namespace panal
