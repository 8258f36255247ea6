#include "swarm/policy/policy_runner.h"

#include "swarm/policy/job_schedule.h"
#include "swarm/policy/manager_count.h"
#include "swarm/policy/rebalance.h"

namespace panal {

void take_steps(Draft& draft, const Situation& situation, Findings& findings, MonoTime now) {
  follow_timetables(draft);
  findings.autoscaler.scale(draft, now);
  findings.tags.follow(draft);
  keep_managers(draft);
  if (draft.empty()) rebalance(draft, situation);  // no step of another one is under way
}

}  // namespace panal
