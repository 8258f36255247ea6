#include "sim/policies/policy_checker.h"

#include "sim/services/specs.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

void ask_something(ServiceSpec& s, Random& random) {
  if (is_job(s.mode) && random.chance(0.5))
    s.labels[kSchedule] = random.chance(0.5) ? "* * * * *" : "* * * * * running=replace";
  if (is_job(s.mode)) return;
  if (random.chance(0.2)) {
    s.labels[kFollowTag] = Registry::kWish;
    s.task.container.image = Registry::any_image(random);
  }
  if (s.mode != ServiceMode::kReplicated) return;
  if (random.chance(0.4)) s.labels[kRebalance] = "yes after=1s";
  if (random.chance(0.2)) s.labels[kAutoscale] = "1..5 cpu=50% up=2s down=5s";
}

// ---- jobs

void TimetableChecker::before(const Store& store, const Command& command) {
  due_.clear();
  for (const auto& c : command.changes) {
    const auto* next = c.object ? std::get_if<Service>(&*c.object) : nullptr;
    const Service* old = next ? store.service(c.id) : nullptr;
    if (!old || !has_timetable(old->spec) || !has_timetable(next->spec)) continue;
    const bool forced = old->spec.task.force_update != next->spec.task.force_update;
    if (!forced && old->last_run != next->last_run) due_.push_back(*next);
  }
}

void TimetableChecker::after() {
  if (!world_.manager_clocks_true) return;
  for (const Service& job : due_) {
    const auto minute = std::chrono::floor<std::chrono::minutes>(job.last_run).time_since_epoch().count();
    if (!runs_.insert({job.meta.id, minute}).second)
      world_.violate("job " + job.spec.name + " runs twice at " + rfc3339(job.last_run));
  }
}

// ---- all of it

void AskingChecker::before(const Store& store, const Command& command) {
  timetables_.before(store, command);
  files_.before(store, command);
  managers_.before(store, command);
  moves_.before(store, command);
  rest_.before(store, command);
}

void AskingChecker::after(const Store& store) {
  timetables_.after();
  files_.after(store);
  moves_.after(store);
}

static std::string service_lacks_asked(const SimWorld& world, const Service& s) {
  if (world.demand.running(s.meta.id) < replicas_of(s)) return {};  // no node may run it any more
  if (s.spreading && s.spreading->completed == WallTime{})
    return "service " + s.spec.name + " still spreads its tasks";
  if (auto why = world.registry.lacks(s); !why.empty()) return why;
  return world.demand.lacks(s);
}

std::string asking_lacks(const SimWorld& world, const Store& store) {
  for (const auto& [id, s] : store.services)
    if (auto why = lasts(s.spec) ? service_lacks_asked(world, s) : ""; !why.empty()) return why;
  return managers_lack(store);
}

}  // namespace panal::sim
