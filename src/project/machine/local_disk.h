// The files of this machine.
#pragma once
#include "project/machine/disk.h"

namespace panal::project {

Disk& local_disk();
// Returns an empty string if it is unknown.
std::string read_host_name();

}  // namespace panal::project
