// A service's rollout: the record of what an update or rollback does (Service::update), the turns it gives to
// slots, and what it finds out about their new tasks.
//
// A slot's turn is the replacement of its task. It takes one place of `parallelism`, until `delay` has passed
// since the new task ran well or failed. Each new task is judged once (ClusterTask::verdict): it passes when
// it has run well for `monitor`, or has ended as it should; the slot's later tasks inherit the verdict. A
// task made for another reason begins as passed. Nothing is counted outside of updating and rolling back.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

bool is_rollout_active(const Service& service);  // updating or rolling back
bool is_rollout_paused(const Service& service);

/// Gives the verdicts that are due, and pauses or rolls back when too many slots have failed. False when the
/// service has its previous spec again: what is wanted is then to be looked at anew.
bool evaluate_rollout(ServiceSlots& slots);

/// How many more slots may have their turn now.
class UpdateBudget {
 public:
  explicit UpdateBudget(ServiceSlots& slots);
  bool try_acquire();

 private:
  size_t in_use_ = 0, limit_ = 0;
};

/// The rollout is over when each wanted slot has had its turn and every verdict is given.
void complete_rollout(ServiceSlots& slots);

}  // namespace panal
