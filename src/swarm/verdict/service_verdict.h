// Decides whether a service or a job works. This code does no I/O, and takes time in proportion to the
// service's tasks.
#pragma once
#include "swarm/verdict/service_ports.h"
#include "swarm/verdict/slot_faults.h"

namespace panal {

// All members are unset unless a rollout is active, or is paused and has not converged.
struct UpdateFault {
  bool is_paused = false;
  bool is_stalled = false;  // It has made no progress for much longer than its settings explain.
  WallTime since = {};      // of the pause, or of the last progress
  // The tasks of the new spec that get no node, while older tasks run in their place.
  std::vector<const ClusterTask*> blocked = {};
};

// The verdict with its evidence, which points into the store.
struct ServiceVerdict {
  WorkloadVerdict workload;
  std::vector<SlotState> slots;
  SlotFault fault;  // the most serious one of the slots
  UpdateFault update;
  uint64_t running = 0;     // slots with a running task
  uint64_t outdated = 0;    // those of them whose task has an earlier spec
  bool is_serving = false;  // A task runs that is not in a crash loop.
};

// `ports` is empty if all ports are open, or if that is unknown.
ServiceVerdict judge_service(const Store& store, const Service& service, const ServicePorts& ports,
                             WallTime now);

// Returns null if no task is paused.
const ClusterTask* find_paused_task(const Store& store, const ServicePorts& ports);
// find_paused_task() must have a result.
std::string describe_paused_tasks(const Store& store, const ServicePorts& ports);

// Returns a running task that may have ended unnoticed, or null: its node is not down yet, but has not
// reported in an open session, as after a change of the leader.
const ClusterTask* find_unconfirmed_task(const Store& store, const ReportedFacts& reported,
                                         const Service& service);
inline constexpr const char* kUnconfirmedTaskMessage = "the node of a task has not reported to the leader";

// Whether a node that accepts tasks satisfies the spec's placement.
bool has_eligible_node(const Store& store, const TaskSpec& spec);

}  // namespace panal
