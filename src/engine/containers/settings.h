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

struct LogParts {
  std::string hostname;  // as syslog entries name this machine
  RingOnWrite ring_on_write;
  OpenLogSink open_sink;
};

struct ContainerPaths {
  std::string data;         // containers/<id>: bundle, log, writable layer
  std::string init_layers;  // the directory of the shared init layers, below the data root
  std::string boot;         // names this boot of the machine
  std::string execs;
  std::string init_path = "/usr/bin/tini-static";
  bool cgroup_v2 = false;
  HostLimits machine;
  SeccompDefault seccomp;
  ContainerDefaults defaults;
  // As the settings are now: a reload changes them.
  const RuntimePrograms* runtimes = nullptr;
  const std::string* default_runtime = nullptr;
  LogParts log;
  std::function<Task<Result<>>(std::string profile)> ready_apparmor;  // it is there, or why not
  IdMap ids;                     // userns-remap; empty: containers' users are the host's
  std::string mapped_roots;      // where the runtime finds the roots of containers with mapped users
  std::string mapped_namespace;  // a user namespace with these ids
  DeviceDrivers device_drivers;
  LimitFolder limit_folder;
};

}  // namespace panal
