#include "swarm/plan/number_pool.h"

#include <algorithm>
#include <iterator>

namespace panal {

void Numbers::take(uint32_t n) {
  if (++holders_[n] > 1) return;
  uint32_t first = n, last = n;
  auto next = runs_.upper_bound(n);
  if (next != runs_.end() && next->first == n + 1) {
    last = next->second;
    next = runs_.erase(next);
  }
  if (next != runs_.begin() && std::prev(next)->second + 1 == n) first = std::prev(next)->first;
  runs_[first] = last;
}

void Numbers::give_back(uint32_t n) {
  const auto it = holders_.find(n);
  if (it == holders_.end() || --it->second > 0) return;
  holders_.erase(it);
  const auto run = std::prev(runs_.upper_bound(n));
  const auto [first, last] = *run;
  runs_.erase(run);
  if (first < n) runs_[first] = n - 1;
  if (last > n) runs_[n + 1] = last;
}

uint64_t Numbers::next_free(uint64_t from, uint64_t end) const {
  if (from >= end) return end;
  const auto after = runs_.upper_bound(static_cast<uint32_t>(from));
  if (after == runs_.begin()) return from;
  const uint64_t last = std::prev(after)->second;
  return std::min(std::max(from, last + 1), end);
}

std::optional<uint32_t> Numbers::highest(uint32_t first, uint32_t last) const {
  const auto after = holders_.upper_bound(last);
  if (after == holders_.begin() || std::prev(after)->first < first) return std::nullopt;
  return std::prev(after)->first;
}

}  // namespace panal
