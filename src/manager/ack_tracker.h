// Which nodes still have older tables than the leader's board, by what they have confirmed. A node that a
// write does not concern has its tables already. Only in the leader's memory. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace panal {

class Confirmed {
 public:
  /// The write at `index` changed what the node is to know.
  void concern(const std::string& node_id, uint64_t index);
  /// The node has programmed the tables as they were at `index`.
  void confirm(const std::string& node_id, uint64_t index);
  /// The node goes on with whatever it has: it may lack every write up to `index`.
  void lose(const std::string& node_id, uint64_t index);
  /// The node serves nobody any more.
  void forget(const std::string& node_id);
  /// Whether every node has what the write at `index` and all before it said.
  bool reaches(uint64_t index) const { return first_.empty() || first_.begin()->first > index; }

 private:
  struct Missing {
    uint64_t first = 0, last = 0;  // writes
  };
  void set(const std::string& node_id, Missing missing);

  std::map<std::string, Missing> missing_;
  std::set<std::pair<uint64_t, std::string>> first_;  // the same, by the first write
};

}  // namespace panal
