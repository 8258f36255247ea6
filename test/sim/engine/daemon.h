// One daemon process of the engine simulator: the real containers, networks, volumes and images on simulated
// I/O.
#pragma once
#include "engine/containers/containers.h"
#include "io/shares.h"
#include "sim/engine/kernel_network.h"
#include "sim/engine/runtime.h"

namespace panal::engine_sim {

inline const std::string kUserNetwork = "backend";
inline const std::string kDeviceVolume = "device";  // it has a file system of its own

class Daemon {
  Machine& machine_;
  const NamedRuntimes runtimes_;
  const std::string default_runtime_ = "crun";

 public:
  // Begins the startup. The daemon crashes before its I/O call number `crash_at`, unless that is 0.
  Daemon(Machine& machine, uint64_t crash_at);
  // Kills the process. Its coroutines run to their end in isolation, without any effect on the machine.
  ~Daemon();

  sim::SimLoop loop;
  IoGate io;
  sim::SimEntropy entropy;
  SimDatabase db;
  SimLayers layers;
  SimRootfsFiles rootfs_files;
  SimKernelNetwork kernel;
  SimRuntime runtime;
  Events events;
  Images images;
  Networks networks;
  Shares shares;
  Volumes volumes;
  Containers containers;

  bool ready = false;  // it has adopted the containers and accepts requests
  Scope requests;

 private:
  ContainerSettings settings() const;
  Task<Result<>> start_services();
  Task<void> start();
};

}  // namespace panal::engine_sim
