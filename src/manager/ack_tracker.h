// Tracks which writes each node has not yet applied to its network tables. The leader uses it to stop a task
// only after no node routes to it. A write that does not affect a node needs no acknowledgement from it.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace panal {

class AckTracker {
 public:
  // Records that the write at `index` affects the node.
  void expect(const std::string& node_id, uint64_t index);
  // Records that the node has applied the tables as of `index`.
  void acknowledge(const std::string& node_id, uint64_t index);
  // Records that the node's tables are unknown, so it may lack every write up to `index`.
  void mark_stale(const std::string& node_id, uint64_t index);
  // Stops waiting for the node, because it no longer routes connections.
  void remove(const std::string& node_id);
  // Returns true if every node has applied all writes up to `index` that affect it.
  bool all_acknowledged(uint64_t index) const {
    return by_first_index_.empty() || by_first_index_.begin()->first > index;
  }

 private:
  struct Range {
    uint64_t first = 0, last = 0;  // Inclusive log indexes.
  };
  void set(const std::string& node_id, Range range);

  std::map<std::string, Range> unacknowledged_;
  std::set<std::pair<uint64_t, std::string>> by_first_index_;
};

}  // namespace panal
