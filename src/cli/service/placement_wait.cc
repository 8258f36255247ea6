#include "cli/service/placement_wait.h"

namespace panal::cli {

constexpr Duration kTransientPlacementTimeout = 60s;
constexpr Duration kPermanentPlacementTimeout = 5s;  // allows for a label that is about to be set

bool PlacementWait::has_timed_out(const client::TaskInfo* task, MonoTime now) {
  if (!task) {
    reason_.clear();
    return false;
  }
  if (task->error != reason_) {
    reason_ = task->error;
    since_ = now;
  }
  const bool is_permanent = task->scheduling_failure == client::TaskInfo::SchedulingFailure::kPermanent;
  return now - since_ >= (is_permanent ? kPermanentPlacementTimeout : kTransientPlacementTimeout);
}

}  // namespace panal::cli
