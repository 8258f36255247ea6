#include "manager/drain_tracker.h"

namespace panal {

static constexpr Duration kDrainTimeout = 5s;
// Limits the holds, so that no node can keep a task from stopping.
static constexpr Duration kMaxDrainTime = 25s;

void DrainTracker::update(const Store& store, MonoTime now) {
  const auto previous = std::exchange(draining_since_, {});
  for (const auto& [service_id, task_ids] : store.indexes.draining_tasks.all())
    for (const auto& id : task_ids) {
      const auto it = previous.find(id);
      draining_since_[id] = it == previous.end() ? now : it->second;
    }
}

bool DrainTracker::is_drained(const ClusterTask& task, MonoTime now) const {
  const auto since = draining_since_.find(task.meta.id);
  const Duration timeout = now < held_until_ ? kMaxDrainTime : kDrainTimeout;
  if (since != draining_since_.end() && now - since->second >= timeout) return true;

  // A node has dropped the task from its tables once it has acknowledged the task's latest write, which is
  // the one that started the drain or a later one.
  const uint64_t index = task.meta.version;
  // While a broadcast is deferred, `acks_` does not yet expect its writes from any node.
  return acks_.all_acknowledged(index) && (!deferred_index_ || *deferred_index_ > index);
}

void DrainTracker::hold(Duration duration, MonoTime now) {
  held_until_ = std::max(held_until_, now + std::min(duration, kMaxDrainTime));
}

void DrainTracker::defer_broadcast(uint64_t index) {
  if (!deferred_index_) deferred_index_ = index;
}

}  // namespace panal
