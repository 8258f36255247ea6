// What a node measures about itself during a scrape. Managers receive it as JSON, so its keys are frozen.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace panal {

struct LatencyHistogram {
  // The upper bounds of the buckets. Nodes exchange only the counts, so the bounds are frozen, too.
  static constexpr std::array<Duration, 12> kBounds = {1ms,   2500us, 5ms,   10ms, 25ms,   50ms,
                                                       100ms, 250ms,  500ms, 1s,   2500ms, 10s};
  // Not cumulative. The last bucket has no upper bound.
  std::vector<uint64_t> counts = std::vector<uint64_t>(kBounds.size() + 1);
  int64_t sum_ns = 0;
};

struct TaskSample {
  uint64_t cpu_ns = 0;
  uint64_t memory_bytes = 0;  // without inactive page cache, as in `docker stats`
};

struct DiskSample {
  int64_t size_bytes = 0;
  int64_t free_bytes = 0;
};

struct NodeSample {
  std::optional<DiskSample> disk;                  // of the data root
  std::optional<int64_t> certificate_expiry;       // Unix seconds
  std::optional<LatencyHistogram> commit_latency;  // on managers
  std::map<std::string, TaskSample> tasks;         // by task ID
};

// By node ID.
using NodeSamples = std::map<std::string, NodeSample>;

}  // namespace panal
