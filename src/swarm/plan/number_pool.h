// A NumberPool tracks which numbers are in use, such as addresses, ports or mesh indices. A number may have
// several holders. Taken numbers are kept as runs, so finding the next free one takes logarithmic time.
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
  // Returns the first free number in [from, end), or `end` if there is none.
  uint64_t next_free(uint64_t from, uint64_t end) const;
  // Returns the highest taken number in [first, last]. The allocator continues after it, because other nodes
  // may still have a freed address cached.
  std::optional<uint32_t> highest_taken(uint32_t first, uint32_t last) const;

 private:
  std::map<uint32_t, uint32_t> ref_counts_;  // by number
  std::map<uint32_t, uint32_t> runs_;        // first -> last of each run of taken numbers
};

}  // namespace panal
