// What only one daemon may have: its data root, its exec root and its pid file. Held by locks, which end with
// the process.
#pragma once
#include "base/fd.h"
#include "daemon/config/options.h"

namespace panal {

struct InstanceLocks {
  Fd data_root, exec_root, pidfile;
};
Result<InstanceLocks> acquire_instance_locks(const DaemonOptions& options);
/// Fails while a daemon runs with this exec root, which must exist.
Result<Fd> lock_exec_root(const std::string& exec_root);

}  // namespace panal
