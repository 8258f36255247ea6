// The latest facts of each node, as the leader knows them. They exist only in its memory, and this code does
// no I/O. A node without an entry is unknown: it has not reported to this leader.
#pragma once
#include <set>

#include "model/cluster.h"
#include "model/node_facts.h"

namespace panal {

class ReportedFacts {
 public:
  // Replaces the node's previous facts, and applies limit_facts() to the new ones.
  void record(const std::string& node_id, NodeFacts facts);
  // The session in which the node has reported has ended. Its facts stay.
  void mark_stale(const std::string& node_id);
  void forget(const std::string& node_id);
  void clear();

  // The following results include stale facts, and are valid until the next change.

  // Returns null if the node is unknown.
  const NodeFacts* of(const std::string& node_id) const;
  // Returns true if the node has reported in a session that is still open.
  bool is_current(const std::string& node_id) const;
  // Returns null if the task's listeners are unknown or not observed. Only the task's own node is believed.
  const PortFacts* of_task(const ClusterTask& task) const;
  bool is_paused(const ClusterTask& task) const;
  // Returns the IDs of the nodes on which a `local` volume of this name has data.
  const std::set<std::string>& nodes_with_volume(const std::string& name) const;
  // Changes when a node becomes known or unknown, and when a result of nodes_with_volume() changes.
  uint64_t volumes_version() const { return volumes_version_; }

 private:
  struct Report {
    NodeFacts facts;
    bool is_current = false;
  };
  void remove_from_index(const std::string& node_id, const NodeFacts& facts);

  std::map<std::string, Report> reports_;                         // by node ID
  std::map<std::string, std::set<std::string>> nodes_by_volume_;  // has no empty sets
  uint64_t volumes_version_ = 0;
};

}  // namespace panal
