// The HostMonitor asks nodes how much of their hosts is in use. It does so only while a client waits for the
// figures, and all clients share the responses.
#pragma once
#include <set>

#include "doctor/host_usage.h"
#include "io/async_mutex.h"

namespace panal {

class HostMonitor {
 public:
  // Returns an entry for each of the nodes that has responded.
  using Samples = std::map<std::string, std::optional<HostSample>>;
  using RequestSamples = std::function<Task<Samples>(std::vector<std::string> node_ids)>;
  HostMonitor(Loop& loop, RequestSamples request_samples)
      : loop_(loop), request_samples_(std::move(request_samples)) {}

  // Sets the usage of the nodes that are not down, and returns the IDs of those that have responded. It takes
  // a few seconds if one does not.
  Task<std::set<std::string>> add_usage(std::vector<NodeStatus>& nodes);

 private:
  struct Reading {
    bool has_responded = false;
    std::optional<HostSample> sample = {};
    std::optional<HostUsage> usage = {};
  };
  Task<void> refresh(std::vector<std::string> node_ids);
  // Returns the nodes that have sent a sample, but need another one for their use of the CPU.
  Task<std::vector<std::string>> take_samples(std::vector<std::string> node_ids);

  Loop& loop_;
  const RequestSamples request_samples_;
  AsyncMutex mutex_;
  std::map<std::string, Reading> readings_;  // by node ID
  MonoTime refreshed_at_;
};

}  // namespace panal
