// How many tasks the services need that ask for autoscaling (panal.autoscale), by what their tasks use. The
// readings are the leader's memory only: a new one gathers them anew. The number stands beside the user's
// (Service::scaled).
//
// More tasks are wanted as soon as the mean over the tasks asks for them, fewer once nothing has asked for as
// many as there are during the whole calm-down time: so load that comes in waves moves nothing. Pure.
#pragma once
#include <deque>

#include "swarm/plan/draft.h"

namespace panal {

/// What a task has used since it began, and what it holds now.
struct TaskUsage {
  uint64_t cpu_ns = 0, memory_bytes = 0;
  uint64_t connections = 0;          // that it has accepted
  std::optional<uint64_t> requests;  // that it has answered; nobody counts them unless the service asks
};

/// Does its autoscaling go by requests?
bool counts_requests(const ServiceSpec& spec);

/// A spec is written: whether its service is scaled, and where that begins. What a client read and sends
/// back, or what a stack file says again, is no new number.
void init_autoscaling(Service& service, ServiceSpec& next);

class Autoscaler {
 public:
  void record_usage(const std::string& task_id, const TaskUsage& usage, MonoTime now);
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
    MonoTime observed_since;  // when this leader began to look
    MonoTime scaled_at;       // by this leader
    std::deque<Recommendation> recommendations;
  };
  struct Load {
    double cpu_ns = 0, connections = 0;  // a second
    std::optional<double> requests;      // the same
    double memory_bytes = 0;
  };
  std::optional<Load> load_of(const std::string& task_id, MonoTime now, Duration window) const;
  std::optional<uint64_t> recommend(const Draft& draft, const Service& service, MonoTime now) const;
  void prune(const Draft& draft);

  std::map<std::string, std::deque<Sample>> samples_;  // by task
  std::map<std::string, History> histories_;           // by service
};

}  // namespace panal
