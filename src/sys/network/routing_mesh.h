// Owns this node's part of the routing mesh. It remembers the latest table, so that it can restore the mesh
// after another program has changed it. The mesh has a table on the host, so all changes hold the mutex of
// HostRules.
#pragma once
#include "sys/network/host_rules.h"
#include "sys/network/vxlan_device.h"

namespace panal {

class RoutingMesh {
 public:
  RoutingMesh(AsioLoop& loop, Scope& scope, HostRules& host_rules, firewall::HostFirewall& firewall,
              std::string sandbox)
      : loop_(loop),
        scope_(scope),
        host_rules_(host_rules),
        firewall_(firewall),
        sandbox_(std::move(sandbox)) {}

  // Creates the sandbox and loads its rules. Returns true if the rules and interfaces were already current,
  // in which case they still serve the table of an earlier daemon process.
  Task<Result<bool>> ensure(MeshTable table);
  // Programs the nodes, tasks and published ports of `table`. Call ensure() first. Both replace the VXLAN
  // device if the local address has changed.
  Task<Result<>> set_table(MeshTable table);
  // Suspends the repair of the VXLAN device if it is on this underlay, so that the caller can remove it. The
  // next ensure() or set_table() recreates the device.
  Task<Result<>> stop_repairing(Underlay underlay);
  // Connects a task's namespace to the sandbox with a veth pair.
  Task<Result<>> attach(MeshAttachPlan plan);
  Task<Result<>> remove();
  // Stops watching the rules. The mesh keeps working.
  void stop();

  const MeshTable& table() const { return table_; }
  bool is_programmed() const { return is_programmed_; }
  // Restores interfaces, routes and neighbors that another program has removed. Returns true if it did.
  // It also reloads missing rules, which the result does not count.
  Task<Result<bool>> repair_links();

 private:
  Task<Result<bool>> replace_stale_device(MeshTable table);
  Task<Result<>> release_device();
  Task<Result<>> load_rules(MeshTable table);
  Task<Result<>> load_steering_table();
  Task<Result<>> load_in_sandbox(std::string ruleset);
  Task<Result<>> repair_rules();

  AsioLoop& loop_;
  Scope& scope_;
  HostRules& host_rules_;
  firewall::HostFirewall& firewall_;
  const std::string sandbox_;
  std::shared_ptr<RulesetWatch> watch_;  // Of the sandbox; null while there is none.
  MeshTable table_;
  bool is_programmed_ = false;        // Whether the kernel has table_.
  bool is_replacing_device_ = false;  // Stays set after a failure, so that the next table tries again.
};

}  // namespace panal
