// Reads the kernel's counters of this host and its containers, for the history, the status and the metrics.
#pragma once
#include "doctor/host_usage.h"
#include "engine/containers/containers.h"

namespace panal {

// Totals since the start of a container or the boot of a host.
struct IoCounters {
  uint64_t received_bytes = 0, sent_bytes = 0, read_bytes = 0, written_bytes = 0;
};

struct ContainerUsage {
  LivePtr live;
  int pid = 0;
  Duration cpu_time = {};
  uint64_t memory_bytes = 0;  // As in `docker stats`, the inactive page cache does not count.
  IoCounters io = {};         // A container that shares a network has no traffic of its own.
};

struct NodeUsage {
  std::optional<HostSample> host;  // without the CPU count
  IoCounters host_io;              // of physical interfaces and disks
  std::vector<ContainerUsage> containers;
};

// Includes the running containers that `is_wanted` accepts, if it is set. It reads on the thread pool.
Task<NodeUsage> sample_node(Loop& loop, Containers& containers, std::string data_root,
                            std::function<bool(const Container&)> is_wanted = nullptr);

}  // namespace panal
