// The setting "runtimes": OCI runtimes by name, as Docker's daemon.json has them and nvidia-ctk writes them.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct DaemonOptions;

struct RuntimeOptions {
  std::string binary_name;  // of the type io.containerd.runc.v2
  std::string root;
  bool systemd_cgroup = false;
};
struct RuntimeSetting {
  std::string path;
  std::vector<std::string> args, nvidia_args;  // "runtimeArgs"; "args", which nvidia-ctk writes
  std::string type;                            // a containerd shim's
  RuntimeOptions options;
};

/// Checks the runtimes, and finds the programs that can run containers.
Result<> resolve_runtimes(DaemonOptions& options);

}  // namespace panal
