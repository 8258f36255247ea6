#include "swarm/stacks/revision_observer.h"

#include "model/cluster_state.h"
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/stacks/service_progress.h"

namespace panal {

// Stopping a service or a job that has failed does not make its spec work.
static bool is_stopped_failure(const StackHistory& history, const Service& service) {
  const bool is_stopped = is_job(service.spec.mode) ? service.last_run == WallTime{}
                                                    : service.spec.mode == ServiceMode::kReplicated &&
                                                          desired_replicas(service) == 0;
  bool has_failed = false;
  for (const RecordedSpec& recorded : history.specs) {
    if (!is_stopped || recorded.spec.name != service.spec.name ||
        !is_same_release(recorded.spec, service.spec))
      continue;
    if (recorded.has_worked) return false;
    has_failed |= recorded.has_failed;
  }
  return has_failed;
}

std::optional<StackObservation> observe_stack(const Store& store, const LeaderFacts& facts,
                                              const StackHistory& history, WallTime now) {
  if (history.revisions.empty() || !history.has_services()) return std::nullopt;
  const Revision& latest = history.revisions.back();
  const StackDeployment* active = history.active_deployment();
  const bool is_on_probation = !has_elapsed(now, latest.time, kRevisionProbation);
  // What a deployment does to the other services says nothing about their specs.
  const uint64_t first_observed = active && active->applied_steps > 0 ? active->base_revision + 1 : 0;
  const bool is_whole = !active || latest.number == active->base_revision ||
                        (!active->is_atomic() && active->state == DeploymentState::kWatching &&
                         active->applied_steps == active->plan.steps.size());

  StackObservation seen{.stack = history.meta.id, .is_all_working = is_whole && !latest.has_worked};
  for (const RecordedSpec& recorded : history.specs) {
    if (recorded.last_revision != 0) continue;
    const bool is_proven = recorded.has_worked && !recorded.has_failed;
    const bool may_fail =
        recorded.first_revision >= first_observed &&
        (!recorded.has_worked || (is_on_probation && recorded.first_revision == latest.number &&
                                  latest.cause != RevisionCause::kRollback && !is_job(recorded.spec.mode)));
    if (is_proven && !may_fail && !seen.is_all_working) continue;
    const auto service = control::find_service(store, recorded.spec.name);
    if (!service) return std::nullopt;
    if (!recorded.has_worked && is_stopped_failure(history, **service)) {
      if (!recorded.has_failed) seen.failed.push_back(recorded.spec.name);
      continue;
    }
    const Revision* origin = history.find(recorded.first_revision);
    const auto state = judge_progress(store, facts, **service, ProgressGoal::kServing,
                                      origin ? origin->time : WallTime(), now)
                           .state;
    seen.is_all_working &= state == ServiceProgress::State::kReached;
    if (state == ServiceProgress::State::kReached && !is_proven) seen.working.push_back(recorded.spec.name);
    if (state == ServiceProgress::State::kFailed && may_fail && !recorded.has_failed)
      seen.failed.push_back(recorded.spec.name);
  }
  if (seen.working.empty() && seen.failed.empty() && !seen.is_all_working) return std::nullopt;
  return seen;
}

}  // namespace panal
