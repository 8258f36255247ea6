#include "swarm/stacks/undo_target.h"

#include <algorithm>
#include <ranges>

#include "store/stack_revisions.h"
#include "swarm/stacks/going_back.h"
#include "swarm/stacks/revision_observer.h"

namespace panal::stacks {

namespace {

bool has_cause(const StackHistory& history, const RecordedSpec& recorded, RevisionCause cause) {
  const Revision* origin = history.find(recorded.first_revision);
  return origin && origin->cause == cause;
}

bool has_run_with_data(const ServiceSpec& spec) {
  return has_writable_mount(spec) && (spec.mode != ServiceMode::kReplicated || spec.replicas > 0);
}

// A spec together with the scales that have followed it.
struct ServiceRelease {
  uint64_t revision = 0;  // the first
  bool has_worked = false;
};

ServiceRelease find_release(const StackHistory& history, const RecordedSpec& recorded) {
  const RecordedSpec* first = &recorded;
  bool has_worked = recorded.has_worked;
  for (const RecordedSpec& earlier : std::views::reverse(history.specs)) {
    if (earlier.spec.name != recorded.spec.name || earlier.first_revision >= first->first_revision) continue;
    if (!has_cause(history, *first, RevisionCause::kUpdate) || !is_same_release(earlier.spec, first->spec))
      break;
    first = &earlier;
    has_worked |= earlier.has_worked;
  }
  // The leader may have had no time to see a restored spec work.
  has_worked |= has_cause(history, *first, RevisionCause::kRollback) && !recorded.has_failed;
  return {first->first_revision, has_worked};
}

// An older spec that has neither worked nor failed, as with a replica that has no node, is what its user
// runs.
bool is_broken(const StackHistory& history, const RecordedSpec& recorded) {
  const ServiceRelease release = find_release(history, recorded);
  const Revision* origin = history.find(release.revision);
  const bool is_recent =
      origin && !has_elapsed(history.active_deployment()->started, origin->time, kRevisionProbation);
  return !release.has_worked && (recorded.has_failed || is_recent);
}

// Returns the last revision before `limit` that has kept its images, has not failed, and in which none of the
// services was broken. Returns 0 if there is none.
uint64_t find_working_revision(const StackHistory& history, const std::vector<RecordedSpec*>& services,
                               uint64_t limit) {
  const std::set<uint64_t> candidates = revisions_with_images(history);
  for (const uint64_t number : std::views::reverse(candidates)) {
    const Revision* revision = history.find(number);
    if (number >= limit || !revision || introduces_failure(history, *revision)) continue;
    const auto specs = history.specs_of(number);
    if (std::ranges::all_of(services, [&](const RecordedSpec* service) {
          return !specs.contains(service->spec.name) ||
                 find_release(history, *specs.at(service->spec.name)).has_worked;
        }))
      return number;
  }
  return 0;
}

}  // namespace

RestoreTarget choose_undo_target(const StackHistory& history) {
  const StackDeployment& deployment = *history.active_deployment();
  RestoreTarget base = make_restore_target(history, deployment.base_revision);
  RestoreTarget target = base;
  std::vector<RecordedSpec*> returning;
  for (const DeploymentStep& step : deployment.plan.steps)
    if (const auto found = target.specs.find(step.service.spec.name);
        found != target.specs.end() && !has_run_with_data(found->second.spec))
      returning.push_back(&found->second);

  std::set<uint64_t> broken_releases;
  for (const RecordedSpec* recorded : returning)
    if (is_broken(history, *recorded)) broken_releases.insert(find_release(history, *recorded).revision);
  if (broken_releases.empty()) return base;
  std::erase_if(returning, [&](const RecordedSpec* recorded) {
    return !broken_releases.contains(find_release(history, *recorded).revision);
  });

  target.revision = find_working_revision(history, returning, *broken_releases.begin());
  const auto working = history.specs_of(target.revision);
  bool repairs_any = false;
  for (RecordedSpec* recorded : returning) {
    const auto earlier = working.find(recorded->spec.name);
    if (earlier == working.end() || earlier->second->spec.mode != recorded->spec.mode) continue;
    repairs_any |= is_broken(history, *recorded);
    const bool is_scaled = has_cause(history, *recorded, RevisionCause::kUpdate);
    const uint64_t replicas = is_scaled ? recorded->spec.replicas : earlier->second->spec.replicas;
    *recorded = *earlier->second;
    recorded->spec.replicas = replicas;
  }
  return repairs_any ? target : base;
}

}  // namespace panal::stacks
