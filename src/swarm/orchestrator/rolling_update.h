// Drives a rolling update or rollback, and keeps its status in Service::update.
//
// An update step replaces the task of one slot. It occupies one unit of `parallelism` until `delay` has
// passed since the new task became healthy or failed.
//
// Each new task is evaluated once, and the result is stored in ClusterTask::verdict. The task passes if it
// stays healthy for `monitor`, or exits successfully and is not meant to restart. The slot's later tasks
// inherit the verdict, and a task that was created for any other reason starts as passed. Failures count only
// while an update or rollback is in progress. If a shutdown or a power cut ends the task, the one that
// replaces it is evaluated instead.
//
// A slot is blocked if no node can run its next task; the reason is its obstacle. Blocked slots count as
// failed once they have been blocked for `monitor`, but only while they stay so.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

// Evaluates the new tasks that are due, and pauses or rolls back if too many slots have failed. Returns false
// after a rollback: the spec has changed, so the caller must stop and leave the service to the next pass.
bool evaluate_rollout(ServiceSlots& slots);

// Limits the number of concurrent update steps to `parallelism`.
class UpdateBudget {
 public:
  explicit UpdateBudget(ServiceSlots& slots);
  bool has_room() const { return in_use_ < limit_; }
  bool try_acquire();

 private:
  size_t in_use_ = 0, limit_ = 0;
};

// Whether the failure ratio and the failure action let the rollout go on with this many blocked slots.
bool tolerates_blocked_slots(const ServiceSlots& slots, uint64_t count);
// Whether blocked slots have paused the rollout. Unlike failed tasks, they let it resume by itself.
bool is_paused_by_obstacle(const ServiceSlots& slots);
// Shows the obstacle of `count` blocked slots in the status of an active rollout, or clears it if there are
// none, and applies the failure action when it is due. Returns false after a rollback.
bool report_blocked_slots(ServiceSlots& slots, uint64_t count, const Wait& obstacle);
void resume_rollout(ServiceSlots& slots);

// Marks the rollout as completed once every desired slot has a current task with a verdict.
void complete_rollout(ServiceSlots& slots);

}  // namespace panal
