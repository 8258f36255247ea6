// The Autoscaler sets the replica count of services with the label panal.autoscale from the usage that their
// tasks report. It writes Service::scaled_replicas and leaves the user's spec unchanged. Samples live only in
// the leader's memory, so a new leader collects them again.
//
// It scales up as soon as the mean usage requires it. It scales down only to the highest recommendation
// within the scale-down delay, so that periodic load causes no changes.
#pragma once
#include <deque>

#include "swarm/plan/draft.h"

namespace panal {

// A task's cumulative counters since it started, and its current memory usage.
struct TaskUsage {
  uint64_t cpu_ns = 0, memory_bytes = 0;
  uint64_t connections = 0;          // accepted connections
  std::optional<uint64_t> requests;  // counted only if the service scales by requests
};

class Autoscaler {
 public:
  void record_usage(const std::string& task_id, const TaskUsage& usage, MonoTime now);
  // Evaluates each autoscaled service, and puts those whose replica count must change into the draft.
  void scale(Draft& draft, MonoTime now);

 private:
  struct Sample {
    MonoTime at;
    TaskUsage usage;
  };
  struct Recommendation {
    MonoTime at;
    uint64_t tasks = 0;
  };
  struct History {
    MonoTime observed_since;  // when this leader first evaluated the service
    MonoTime scaled_at;       // when this leader last scaled it
    std::deque<Recommendation> recommendations;
  };
  struct Load {
    double cpu_ns = 0, connections = 0;  // per second
    std::optional<double> requests;      // per second
    double memory_bytes = 0;
  };
  std::optional<Load> load_of(const std::string& task_id, MonoTime now, Duration window) const;
  std::optional<uint64_t> recommend(const Draft& draft, const Service& service, MonoTime now) const;
  void prune(const Draft& draft);

  std::map<std::string, std::deque<Sample>> samples_;  // by task
  std::map<std::string, History> histories_;           // by service
};

}  // namespace panal
