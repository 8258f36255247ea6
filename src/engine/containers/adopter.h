// Reconciles the records with the kernel when the daemon starts. conmon keeps containers running without a
// daemon, so this reattaches to those that still run, handles the exits that happened in the meantime,
// completes interrupted removals, and applies the restart policies. No container restarts before that is
// done.
#pragma once
#include "engine/containers/lifecycle.h"

namespace panal {

class ContainerAdopter {
 public:
  struct Deps {
    Loop& loop;
    Runtime& runtime;
    const ContainerSettings& settings;
    const ContainerPaths& paths;
    const Records& records;
    ContainerLogs& logs;
    ContainerMounts& mounts;
    ContainerNetworking& networking;
    Bundles& bundles;
    ContainerRemover& remover;
    LifecycleDriver& driver;
    Lifecycle& lifecycle;
  };
  explicit ContainerAdopter(Deps deps) : deps_(deps) {}

  // Adopts all containers and begins to watch for exits. It fails only if it cannot watch for them. With
  // `stop_within_seconds` (live-restore is off), it stops the containers that a killed daemon left running.
  // It also removes leftover build containers, and starts removing files that have no record.
  Task<Result<>> run(std::optional<int> stop_within_seconds);

 private:
  Task<void> load_default_apparmor_profile();
  Task<void> adopt(LivePtr live);
  // These inspect and repair a container, and return what they found as an input for the state machine.
  Task<lifecycle::Input> inspect_recorded_run(LivePtr live);
  Task<lifecycle::Input> reattach(LivePtr live);
  Task<lifecycle::Input> clean_up_stopped(LivePtr live);

  Deps deps_;
};

}  // namespace panal
