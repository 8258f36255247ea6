// The daemon's defaults for new containers. They fill in only the settings that a request leaves unset.
#pragma once
#include "model/container.h"

namespace panal {

struct ContainerDefaults {
  LogConfig log{"json-file", {}};
  std::map<std::string, Ulimit> ulimits;  // by name
  int64_t shm_size_bytes = 64 << 20;
  std::string ipc_mode = "private";
  std::string cgroupns_mode = "host", privileged_cgroupns_mode = "host";
  bool init = false, no_new_privileges = false;
  std::vector<std::string> dns_options, dns_search;
  std::string cgroup_parent;
};

// `runtime` is the name of the default runtime. `defaults.init` is not applied here, but at each start.
void apply_defaults(HostConfig& host, const ContainerDefaults& defaults, const std::string& runtime);

}  // namespace panal
