// Which nodes still have older tables than the leader's board, by what they have confirmed. A node that a
// write does not concern has its tables already. Only in the leader's memory. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace panal {

class AckTracker {
 public:
  /// The write at `index` changed what the node is to know.
  void expect(const std::string& node_id, uint64_t index);
  /// The node has programmed the tables as they were at `index`.
  void acknowledge(const std::string& node_id, uint64_t index);
  /// The node goes on with whatever it has: it may lack every write up to `index`.
  void mark_stale(const std::string& node_id, uint64_t index);
  /// The node serves nobody any more.
  void remove(const std::string& node_id);
  /// Whether every node has what the write at `index` and all before it said.
  bool all_acknowledged(uint64_t index) const {
    return by_first_index_.empty() || by_first_index_.begin()->first > index;
  }

 private:
  struct Range {
    uint64_t first = 0, last = 0;  // writes
  };
  void set(const std::string& node_id, Range range);

  std::map<std::string, Range> unacknowledged_;
  std::set<std::pair<uint64_t, std::string>> by_first_index_;  // the same, by the first write
};

}  // namespace panal
