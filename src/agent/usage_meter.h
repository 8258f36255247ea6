// Reads the metrics for autoscaling from the kernel's counters. No call waits for the kernel.
#pragma once
#include "engine/containers/containers.h"
#include "swarm/policy/autoscaler.h"

namespace panal {

class UsageMeter {
 public:
  UsageMeter(Containers& containers, Networks& networks) : containers_(containers), networks_(networks) {}

  std::optional<TaskUsage> usage(const std::string& container_id);
  // Returns the last known number of requests to which the container's servers have responded, and refreshes
  // it in the background for the next call. The result is nullopt until the first refresh has succeeded.
  std::optional<uint64_t> request_count(const std::string& container_id);

 private:
  struct RequestCounter {
    std::optional<uint64_t> count;
    bool is_refreshing = false;
  };

  Task<void> refresh(std::string container_id);

  Containers& containers_;
  Networks& networks_;
  std::map<std::string, RequestCounter> counters_;  // By container.
  Scope scope_;
};

}  // namespace panal
