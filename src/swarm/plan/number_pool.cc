#include "swarm/plan/number_pool.h"

#include <algorithm>
#include <iterator>

namespace panal {

void NumberPool::acquire(uint32_t number) {
  if (++ref_counts_[number] > 1) return;
  // Merge the number with the runs directly after and before it.
  uint32_t first = number, last = number;
  auto next = runs_.upper_bound(number);
  if (next != runs_.end() && next->first == number + 1) {
    last = next->second;
    next = runs_.erase(next);
  }
  if (next != runs_.begin() && std::prev(next)->second + 1 == number) first = std::prev(next)->first;
  runs_[first] = last;
}

void NumberPool::release(uint32_t number) {
  const auto it = ref_counts_.find(number);
  if (it == ref_counts_.end() || --it->second > 0) return;
  ref_counts_.erase(it);
  // Split the run that contains the number into the parts before and after it.
  const auto run = std::prev(runs_.upper_bound(number));
  const auto [first, last] = *run;
  runs_.erase(run);
  if (first < number) runs_[first] = number - 1;
  if (last > number) runs_[number + 1] = last;
}

uint64_t NumberPool::next_free(uint64_t from, uint64_t end) const {
  if (from >= end) return end;
  // Only the last run that starts at or before `from` can contain it. Adjacent runs are always merged, so the
  // number after a run is free.
  const auto after = runs_.upper_bound(static_cast<uint32_t>(from));
  if (after == runs_.begin()) return from;
  const uint64_t last = std::prev(after)->second;
  return std::min(std::max(from, last + 1), end);
}

std::optional<uint32_t> NumberPool::highest_taken(uint32_t first, uint32_t last) const {
  const auto after = ref_counts_.upper_bound(last);
  if (after == ref_counts_.begin() || std::prev(after)->first < first) return std::nullopt;
  return std::prev(after)->first;
}

}  // namespace panal
