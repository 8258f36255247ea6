// Ensures that only one daemon uses a data root, an exec root and a PID file. The locks are released when the
// process exits.
#pragma once
#include "base/fd.h"
#include "daemon/config/options.h"

namespace panal {

struct InstanceLocks {
  Fd data_root, exec_root, pidfile;
};
// Takes the three locks, and writes this process's ID to the PID file.
Result<InstanceLocks> acquire_instance_locks(const DaemonOptions& options);
// Locks the exec root, which must exist, so that --remove-firewall-rules fails while a daemon is using it.
Result<Fd> lock_exec_root(const std::string& exec_root);

}  // namespace panal
