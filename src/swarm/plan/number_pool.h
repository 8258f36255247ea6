// Numbers of which each may have holders: addresses, ports, places. Finds the next free one without looking
// at those that are taken one by one. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>

namespace panal {

class Numbers {
 public:
  void take(uint32_t number);
  void give_back(uint32_t number);
  bool taken(uint32_t number) const { return holders_.contains(number); }
  bool empty() const { return holders_.empty(); }
  /// The first free one of [from, end); `end` where there is none.
  uint64_t next_free(uint64_t from, uint64_t end) const;
  /// The highest taken one of [first, last].
  std::optional<uint32_t> highest(uint32_t first, uint32_t last) const;

 private:
  std::map<uint32_t, uint32_t> holders_;  // number -> how many have it
  std::map<uint32_t, uint32_t> runs_;     // first -> last of those that are taken one after the other
};

}  // namespace panal
