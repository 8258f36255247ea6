#include "sim/policies/quiescence.h"

#include "model/cluster_json.h"
#include "swarm/policy/job_schedule.h"

namespace panal::sim {

static constexpr size_t kShown = 4;

static bool is_by_the_clock(const Store& store, const Change& c) {
  const auto* next = c.object ? std::get_if<ClusterTask>(&*c.object) : nullptr;
  const ClusterTask* task = next ? next : store.task(c.id);
  const Service* s = store.service(task ? task->service_id : c.id);
  return s && has_timetable(s->spec);
}

void RestChecker::before(const Store& store, const Command& command) {
  if (std::ranges::all_of(command.changes, [&](const Change& c) { return is_by_the_clock(store, c); }))
    return;
  since_ = world_.timeline.now;
  writes_.push_back(command);
  if (writes_.size() > kShown) writes_.pop_front();
}

std::string RestChecker::last_writes() const {
  std::string out;
  for (const auto& command : writes_) out += "\n  " + encode(command).substr(0, 300);
  return out;
}

}  // namespace panal::sim
