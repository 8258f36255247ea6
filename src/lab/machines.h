// Creates and destroys the simulated machines of a lab. Each is a panald in its own network and mount
// namespaces, attached to an isolated bridge; the host's network namespace is never changed. A process runs
// only after its PID has been stored in the lab's state.
#pragma once
#include "lab/lab_state.h"

namespace panal {

enum class LinkState { kDown, kUp };

class LabMachines {
 public:
  LabMachines(LabState& state, std::string bin_dir) : state_(state), bin_dir_(std::move(bin_dir)) {}

  Result<> create_switch();
  // Creates the node's namespaces and its link, and starts its init process and its daemon.
  Result<> create(LabNode& node);
  Result<> spawn_daemon(LabNode& node);
  // Waits until the daemon responds. If it exits instead, the error quotes the end of its log.
  Result<> wait_ready(const LabNode& node) const;
  Result<> set_link(const LabNode& node, LinkState link);
  // Kills the node's conmon processes and containers, and removes their cgroups.
  void kill_containers(const LabNode& node);
  // Removes one machine with its data.
  Result<> destroy(const LabNode& node);
  // Removes all machines, the switch and the lab's state.
  Result<> destroy_all();

 private:
  Result<> create_network(const LabNode& node);
  Result<> spawn_init(LabNode& node);
  Result<> enter_init_namespaces(const LabNode& node) const;
  [[noreturn]] void exec_daemon(const LabNode& node) const;

  LabState& state_;
  std::string bin_dir_;
};

// Returns false if the switch does not exist, as after a reboot of the host.
bool has_switch(const LabState& state);
// Moves the calling process into the network and mount namespaces of a node.
Result<> enter_node(const LabState& state, const LabNode& node);
// Moves the calling process into the switch's network namespace.
Result<> enter_switch(const LabState& state);

}  // namespace panal
