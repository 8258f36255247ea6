// A lab is a swarm of several nodes on one machine. `Lab` creates and removes it and its nodes. Each node is
// stored before it is created, so any later command can clean up after one that was killed.
#pragma once
#include "lab/lab_state.h"
#include "lab/machines.h"
#include "lab/membership.h"

namespace panal {

struct NodeOptions {
  bool is_manager = false;
  bool is_standalone = false;  // do not join the swarm
};

class Lab {
 public:
  static constexpr size_t kMaxNodes = 60;

  // `bin_dir` contains the Panal executables.
  Lab(LabState& state, const std::string& bin_dir)
      : state_(state), machines_(state, bin_dir), swarm_(state) {}

  // Creates the nodes, forms a swarm and loads the demo images. A failure removes everything again.
  Result<> up(int managers, int workers);
  Result<> down();
  // Returns the name of the new node.
  Result<std::string> add(const NodeOptions& options);
  Result<> remove(const std::string& name);
  Result<> start(const std::string& name);
  // SIGKILL simulates a power loss, so it also kills the node's containers.
  Result<> stop(const std::string& name, int signal);
  Result<> set_link(const std::string& name, LinkState link);

 private:
  Result<> create_nodes();
  Result<> create_added_node(LabNode& node);
  Result<> delete_node(const LabNode& node);
  Result<> destroy();

  LabState& state_;
  LabMachines machines_;
  LabSwarm swarm_;
};

}  // namespace panal
