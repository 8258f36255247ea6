// Decides from the store why each slot of a service or a job does not serve. This code does no I/O.
#pragma once
#include <array>

#include "model/workload_verdict.h"
#include "store/store.h"

namespace panal {

// This many failures in a row are a crash loop.
constexpr uint64_t kCrashLoopFailures = 3;

// A task that is only starting or being replaced has no fault.
struct SlotFault {
  // A service shows the fault whose reason comes last here.
  enum class Reason { kNone, kSlow, kNodeDown, kPending, kFailing };
  Reason reason = Reason::kNone;
  // The one that shows the reason, or its successor if the history no longer has it.
  const ClusterTask* task = nullptr;

  explicit operator bool() const { return reason != Reason::kNone; }
};

// The last tasks of a slot, and the one that runs, which during an update may be older than those.
struct SlotState {
  const ClusterTask* newest = nullptr;
  const ClusterTask* previous = nullptr;
  std::array<const ClusterTask*, 2> earlier = {};  // those before `previous`, newest first
  const ClusterTask* running = nullptr;
  SlotFault fault = {};
  bool is_resting = false;  // Its task has completed, and the next one is due after a long restart delay.
};

// Returns the slots that should have a task. For a job, those are the unfinished ones of the current run. The
// result points into the store.
std::vector<SlotState> judge_slots(const Store& store, const Service& service, WallTime now);

WorkloadReason workload_reason(const SlotFault& fault);
WorkloadReason workload_reason(WaitReason reason);
// Returns a phrase such as "its node is not ready".
std::string describe_slot_fault(const SlotFault& fault);

inline bool is_current_task(const Service& service, const ClusterTask& task) {
  return task.spec_version == service.spec_version;
}
bool has_task_failed(const ClusterTask* task);
// Whether the leader has found a reason why the task cannot get a node.
bool is_task_blocked(const ClusterTask& task);
// Whether the task is starting, and its health check may still need time.
bool may_await_health_check(const ClusterTask& task, WallTime now);
WallTime last_task_change(const ClusterTask& task);

}  // namespace panal
