#include "swarm/policy/policy_runner.h"

#include "swarm/policy/job_schedule.h"
#include "swarm/policy/manager_count.h"
#include "swarm/policy/rebalance.h"

namespace panal {

void run_policies(Draft& draft, const AgentProgress& agents, PolicyState& state, MonoTime now) {
  run_scheduled_jobs(draft);
  state.autoscaler.scale(draft, now);
  state.tag_follower.update_services(draft);
  reconcile_manager_count(draft);
  if (draft.empty()) rebalance_services(draft, agents);  // only if no other controller has taken a step
}

}  // namespace panal
