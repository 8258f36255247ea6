// Numbers of which each may have holders: addresses, ports, places. Finds the next free one without looking
// at those that are taken one by one. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>

namespace panal {

class NumberPool {
 public:
  void acquire(uint32_t number);
  void release(uint32_t number);
  bool is_taken(uint32_t number) const { return ref_counts_.contains(number); }
  bool empty() const { return ref_counts_.empty(); }
  /// The first free one of [from, end); `end` where there is none.
  uint64_t next_free(uint64_t from, uint64_t end) const;
  /// The highest taken one of [first, last].
  std::optional<uint32_t> highest_taken(uint32_t first, uint32_t last) const;

 private:
  std::map<uint32_t, uint32_t> ref_counts_;  // number -> how many have it
  std::map<uint32_t, uint32_t> runs_;        // first -> last of those that are taken one after the other
};

}  // namespace panal
