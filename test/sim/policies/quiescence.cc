#include "sim/policies/quiescence.h"

#include "model/alert_settings.h"
#include "model/cluster_json.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

static constexpr size_t kMaxRecordedWrites = 4;

static bool is_scheduled_write(const Store& store, const Change& change) {
  const auto* next = change.object ? std::get_if<ClusterTask>(&*change.object) : nullptr;
  const ClusterTask* task = next ? next : store.task(change.id);
  const Service* service = store.service(task ? task->service_id : change.id);
  return service && has_schedule(service->spec);
}

// An alert is written one delay after its problem has begun or ended. AlertTrial checks that alerts are idle.
static bool is_alert_write(const Change& change) {
  return change.kind == Kind::kObject && change.id == AlertState::kObjectId;
}

void QuiescenceChecker::before(const Store& store, const Command& command) {
  const auto is_expected = [&](const Change& change) {
    return is_alert_write(change) || is_scheduled_write(store, change);
  };
  if (std::ranges::all_of(command.changes, is_expected)) return;
  since_ = world_.timeline.now;
  writes_.push_back(command);
  if (writes_.size() > kMaxRecordedWrites) writes_.pop_front();
}

std::string QuiescenceChecker::last_writes() const {
  std::string out;
  for (const auto& command : writes_) out += "\n  " + encode(command).substr(0, 300);
  return out;
}

}  // namespace panal::sim
