#include "manager/ack_tracker.h"

#include <algorithm>

namespace panal {

void Confirmed::set(const std::string& node_id, Missing missing) {
  forget(node_id);
  missing_[node_id] = missing;
  first_.insert({missing.first, node_id});
}

void Confirmed::concern(const std::string& node_id, uint64_t index) {
  const auto it = missing_.find(node_id);
  if (it == missing_.end())
    set(node_id, {index, index});
  else
    set(node_id, {std::min(it->second.first, index), std::max(it->second.last, index)});
}

void Confirmed::confirm(const std::string& node_id, uint64_t index) {
  const auto it = missing_.find(node_id);
  if (it == missing_.end()) return;
  if (index >= it->second.last)
    forget(node_id);
  else if (index >= it->second.first)
    set(node_id, {index + 1, it->second.last});
}

void Confirmed::lose(const std::string& node_id, uint64_t index) { set(node_id, {0, index}); }

void Confirmed::forget(const std::string& node_id) {
  const auto it = missing_.find(node_id);
  if (it == missing_.end()) return;
  first_.erase({it->second.first, node_id});
  missing_.erase(it);
}

}  // namespace panal
