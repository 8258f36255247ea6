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
  // Takes a manager out of the Raft group. This must precede its destruction, or a swarm with two managers
  // would lose its quorum.
  Result<> demote(const LabNode& node) const;
  // Removes a destroyed node from the swarm, if a manager is reachable.
  Result<> remove(const LabNode& node) const;
  // Returns a node that is running and connected, preferably a manager.
  std::optional<LabNode> find_reachable_node() const;

 private:
  Result<> join(const LabNode& node, const LabNode& manager) const;
  // Prefers a manager that the node can connect to.
  std::optional<LabNode> find_other_manager(const LabNode& node) const;
  bool has_other_member(const LabNode& node) const;

  const LabState& state_;
};

}  // namespace panal
