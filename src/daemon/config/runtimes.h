// The "runtimes" setting: named OCI runtimes in the format of Docker's daemon.json, as nvidia-ctk writes it.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

struct DaemonOptions;

struct RuntimeOptions {
  std::string binary_name;  // for the type io.containerd.runc.v2
  std::string root;
  bool systemd_cgroup = false;
};
struct RuntimeSetting {
  std::string path;
  std::vector<std::string> args, nvidia_args;  // "runtimeArgs" and nvidia-ctk's "args"
  std::string type;                            // a containerd shim type
  RuntimeOptions options;
};

// Validates the runtimes and fills in `runtime_programs`. It adds warnings for settings without effect, and
// resets `default_runtime` to the built-in one if it names an NVIDIA runtime that is not installed.
Result<> resolve_runtimes(DaemonOptions& options);

}  // namespace panal
