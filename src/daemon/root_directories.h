// The daemon's two folders hold containers' environments, volumes with set-uid files, secrets: nobody else on
// the machine enters them.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

/// A configuration may name Docker's own data root, whose containers would be strangers here and be cleared
/// away: then Panal's is a folder in it, for good.
std::string resolve_data_root(const std::string& configured);
/// Makes both where they are missing. The runtime opens what it mounts as root, so that containers' mapped
/// users need no way through either. The exec root may hold a socket and the pidfile for others: it can be
/// passed through, and each thing in it is closed by itself.
Result<> make_root_directories(const std::string& data_root, const std::string& exec_root);

}  // namespace panal
