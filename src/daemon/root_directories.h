// Creates and protects the data root and the exec root. They hold containers' environments, secrets, and
// volumes with setuid files, so other users must not be able to read them.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// Returns the directory to use as the data root. If the configured one holds Docker's data, Panal would
// remove that data as orphaned, so it uses the subdirectory "panal" from then on.
std::string resolve_data_root(const std::string& configured);
// Creates both directories if needed, and sets their modes. The runtime opens mount sources as root, so
// remapped users need no access to either. The exec root is searchable because it may hold the socket and the
// PID file, so each entry in it needs a restrictive mode of its own.
Result<> make_root_directories(const std::string& data_root, const std::string& exec_root);

}  // namespace panal
