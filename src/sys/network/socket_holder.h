// Keeps sockets open between two daemon processes, so that the kernel queues what arrives meanwhile. The
// holder is sleep(1), which inherits the sockets and never reads them. A file names it for the next daemon.
#pragma once
#include <map>

#include "base/fd.h"
#include "base/time.h"

namespace panal {

// Starts a holder that exits after `lifetime`. The caller must exit soon, because it does not reap the
// holder.
Result<> hold_sockets(const std::string& holder_file, std::vector<int> sockets,
                      std::chrono::seconds lifetime);

// Sockets by the inode number of their network namespace.
using HeldSockets = std::map<ino_t, std::vector<Fd>>;
// Takes the holder's sockets and ends it. Returns none if there is no holder.
Result<HeldSockets> take_held_sockets(const std::string& holder_file);

}  // namespace panal
