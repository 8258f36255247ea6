// What the composition root tells the containers of this machine and its settings.
#pragma once
#include <functional>

#include "container/apparmor.h"
#include "container/defaults.h"
#include "container/devices/device_requests.h"
#include "container/resources.h"
#include "container/security.h"
#include "io/file_watch.h"
#include "io/layer_store.h"
#include "io/log_sink.h"
#include "model/id_map.h"
#include "model/named_runtime.h"

namespace panal {

struct ContainerLogsDeps {
  std::string hostname;  // as syslog entries name this machine
  NotifyOnWrite notify_on_write;
  OpenLogSink open_sink;
};

struct ContainerSettings {
  std::string containers_dir;   // containers/<id>: bundle, log, writable layer
  std::string init_layers_dir;  // the directory of the shared init layers, below the data root
  std::string boot_id;          // names this boot of the machine
  std::string execs_dir;
  std::string init_path = "/usr/bin/tini-static";
  bool cgroup_v2 = false;
  HostFeatures machine;
  SeccompProfiles seccomp;
  ContainerDefaults defaults;
  // As the settings are now: a reload changes them.
  const NamedRuntimes* runtimes = nullptr;
  const std::string* default_runtime = nullptr;
  ContainerLogsDeps log;
  std::function<Task<Result<>>(std::string profile)> load_apparmor_profile;  // it is there, or why not
  IdMap ids;                     // userns-remap; empty: containers' users are the host's
  std::string mapped_roots_dir;  // where the runtime finds the roots of containers with mapped users
  std::string mapped_namespace;  // a user namespace with these ids
  DeviceDrivers device_drivers;
  SetDirectoryQuota set_quota;
};

}  // namespace panal
