// Creates, protects and locks the data root and the exec root. They hold containers' environments, secrets,
// and volumes with setuid files, so other users must not be able to read them.
#pragma once
#include "base/fd.h"
#include "daemon/config/options.h"

namespace panal {

// Returns the directory to use as the data root. If the configured one holds Docker's data, Panal would
// remove that data as orphaned, so it uses the subdirectory "panal" from then on.
std::string resolve_data_root(const std::string& configured);
// Creates both directories if needed, and sets their modes. The runtime opens mount sources as root, so
// remapped users need no access to either. The exec root is searchable because it may hold the socket and the
// PID file, so each entry in it needs a restrictive mode of its own.
Result<> make_root_directories(const std::string& data_root, const std::string& exec_root);

// Creates `dir` and ensures that it is on a tmpfs, which keeps the secrets and configs of tasks off the disk.
// The tmpfs outlives the daemon, as containers do, and may grow to half of the host's memory.
Result<> mount_secrets_tmpfs(const std::string& dir);

// Only one daemon may use a data root, an exec root and a PID file. The locks last until the process exits.
struct InstanceLocks {
  Fd data_root, exec_root, pidfile;
};
// Takes the three locks, and writes this process's ID to the PID file.
Result<InstanceLocks> acquire_instance_locks(const DaemonOptions& options);
// Locks the exec root, which must exist, so that --remove-firewall-rules fails while a daemon is using it.
Result<Fd> lock_exec_root(const std::string& exec_root);
Result<Fd> lock_data_root(const std::string& data_root);

}  // namespace panal
