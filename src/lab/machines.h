// Creates and destroys the simulated machines of a lab. Each is a panald in its own network and mount
// namespaces, attached to an isolated bridge; the host's network namespace is never changed. A process runs
// only after its PID has been stored in the lab's state.
#pragma once
#include "lab/lab_state.h"
#include "lab/network.h"

namespace panal {

class LabMachines {
 public:
  LabMachines(LabState& state, std::string bin_dir)
      : state_(state), network_(state), bin_dir_(std::move(bin_dir)) {}

  // Creates the node's namespaces and its link, and starts its init process and its daemon.
  Result<> create(LabNode& node);
  Result<> spawn_daemon(LabNode& node);
  // Waits until the daemon responds. If it exits instead, the error quotes the end of its log.
  Result<> wait_ready(const LabNode& node) const;
  // Kills what outlives the node's daemon: its containers, their conmon processes, wireguard-go and the
  // volume watchdog.
  void kill_background_processes(const LabNode& node);
  // Removes one machine with its data.
  Result<> destroy(const LabNode& node);
  // Removes all machines, the network and the lab's state.
  Result<> destroy_all();

 private:
  void kill_containers(const LabNode& node);
  void kill_by_name(const LabNode& node, const std::string& program) const;
  Result<> spawn_init(LabNode& node);
  Result<> enter_init_namespaces(const LabNode& node) const;
  [[noreturn]] void exec_daemon(const LabNode& node) const;

  LabState& state_;
  LabNetwork network_;
  std::string bin_dir_;
};

// Moves the calling process into the network and mount namespaces of a node.
Result<> enter_node(const LabState& state, const LabNode& node);
// Moves the calling process into the network namespace of a client at the site.
Result<> enter_site(const LabState& state, const LabSite& site);

}  // namespace panal
