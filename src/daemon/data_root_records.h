// Two files in /etc/panal that keep the daemon from starting with the wrong data.
//
// "data-root" pins the data root of a daemon that shares its settings with Docker. In Docker's file, dockerd
// would use that directory too, and the tools that manage the file would lose it.
//
// "last-data-root" has the data root of the last start, and on a second line its real path. The systemd
// generator makes the unit wait for their mounts.
#pragma once
#include "daemon/config/options.h"

namespace panal {

inline constexpr const char* kLastDataRootFile = "/etc/panal/last-data-root";

// Replaces the configured data root with the pinned one, if any.
Result<> use_pinned_data_root(DaemonOptions& options);
// Whether the data root has had a database, but has none now.
bool has_data_root_vanished(const DaemonOptions& options);
// Updates both files once the database exists. It only logs a failure, because /etc may be read-only.
void record_data_root(const DaemonOptions& options);
// Moves the data root from Docker's settings to the pin. It does nothing on a host that never had Docker.
Result<> pin_data_root();

}  // namespace panal
