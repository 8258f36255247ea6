// The settings and host facts that the daemon passes to the container engine.
#pragma once
#include <functional>

#include "container/apparmor.h"
#include "container/defaults.h"
#include "container/devices/device_requests.h"
#include "container/resources.h"
#include "container/seccomp.h"
#include "io/file_watch.h"
#include "io/layer_store.h"
#include "io/log_sink.h"
#include "model/id_map.h"
#include "model/named_runtime.h"

namespace panal {

struct ContainerLogsDeps {
  std::string hostname;           // the host's name in syslog and GELF entries
  NotifyOnWrite notify_on_write;  // wakes the log conversion or forwarding when conmon writes
  OpenLogSink open_sink;
};

struct ContainerSettings {
  std::string containers_dir;   // one directory per container: bundle, log, writable layer
  std::string init_layers_dir;  // below the data root
  std::string volumes_view;     // a read-only mount of the volumes' directory; empty if there is none
  std::string boot_id;
  std::string execs_dir;
  std::string init_path = "/usr/bin/tini-static";
  bool cgroup_v2 = false;
  HostFeatures machine;
  SeccompProfiles seccomp;
  ContainerDefaults defaults;
  // These point to the current values, which a configuration reload changes.
  const NamedRuntimes* runtimes = nullptr;
  const std::string* default_runtime = nullptr;
  ContainerLogsDeps log;
  std::function<Task<Result<>>(std::string profile)> load_apparmor_profile;
  IdMap ids;                     // userns-remap; empty if it is off
  std::string mapped_roots_dir;  // root file systems of containers in user namespaces
  // A user namespace with the map `ids`, which file operations on stopped containers enter.
  std::string mapped_namespace;
  DeviceDrivers device_drivers;
  SetDirectoryQuota set_quota;  // enforces --storage-opt size
};

}  // namespace panal
