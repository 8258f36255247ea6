// Manages the swarm of a lab through the API of its nodes, as an operator would. It never changes the lab's
// stored state.
#pragma once
#include <optional>

#include "lab/lab_state.h"

namespace panal {

class LabSwarm {
 public:
  explicit LabSwarm(const LabState& state) : state_(state) {}

  // Creates the swarm on the first node, joins all others, and waits until they are ready. An empty
  // `transport` selects the daemon's default.
  Result<> init(const std::string& transport) const;
  // Joins a node and waits until it is ready. Returns false if no other node is part of a swarm.
  Result<bool> join_if_exists(const LabNode& node) const;
  // Takes the node out of the Raft group if it is a manager. This must precede its destruction, or a swarm
  // with two managers would lose its quorum. Whatever the node's role, it fails if the swarm has other
  // members but no other manager is reachable.
  Result<> demote(const LabNode& node) const;
  // Removes a destroyed node from the swarm, if a manager is reachable.
  Result<> remove(const LabNode& node) const;
  // Returns a node that is running and connected, preferably a manager.
  std::optional<LabNode> find_reachable_node() const;

 private:
  Result<> join(const LabNode& node, const LabNode& manager) const;
  // Returns a reachable manager other than `node`, preferably one that `node` can connect to from its site.
  std::optional<LabNode> find_other_manager(const LabNode& node) const;
  // Whether any other node is, or may be, part of a swarm.
  bool has_other_member(const LabNode& node) const;

  const LabState& state_;
};

}  // namespace panal
