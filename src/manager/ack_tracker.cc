#include "manager/ack_tracker.h"

#include <algorithm>

namespace panal {

void AckTracker::set(const std::string& node_id, Range range) {
  remove(node_id);
  unacknowledged_[node_id] = range;
  by_first_index_.insert({range.first, node_id});
}

void AckTracker::expect(const std::string& node_id, uint64_t index) {
  const auto it = unacknowledged_.find(node_id);
  if (it == unacknowledged_.end())
    set(node_id, {index, index});
  else
    set(node_id, {std::min(it->second.first, index), std::max(it->second.last, index)});
}

void AckTracker::acknowledge(const std::string& node_id, uint64_t index) {
  const auto it = unacknowledged_.find(node_id);
  if (it == unacknowledged_.end()) return;
  if (index >= it->second.last)
    remove(node_id);
  else if (index >= it->second.first)
    set(node_id, {index + 1, it->second.last});
}

void AckTracker::mark_stale(const std::string& node_id, uint64_t index) { set(node_id, {0, index}); }

void AckTracker::remove(const std::string& node_id) {
  const auto it = unacknowledged_.find(node_id);
  if (it == unacknowledged_.end()) return;
  by_first_index_.erase({it->second.first, node_id});
  unacknowledged_.erase(it);
}

}  // namespace panal
