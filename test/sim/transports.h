// Simulates a user who switches the swarm between the plain transport and WireGuard, and checks the result: a
// switch that has completed leaves no ready node on the plain transport, and all nodes agree in the end.
#pragma once
#include "sim/world.h"

namespace panal::sim {

class TransportSwitcher {
 public:
  explicit TransportSwitcher(SimWorld& world) : world_(world), random_(world.seed) {}

  // Requests switches at random times until stop(), if the cluster's shape asks for them.
  void begin();
  void stop() { is_stopped_ = true; }
  // Switches to the plain transport, and waits for that. Returns the problem, or an empty string.
  std::string switch_to_plain(const Store& store);

  // Call it after each event of a process.
  void check_node(const SimNode& node);
  // Returns what has not converged, or an empty string.
  std::string find_problem(const Store& store) const;

 private:
  void request(SimNode& node, TransportKind target);

  SimWorld& world_;
  Random random_;
  bool is_stopped_ = false;
  uint64_t checked_generation_ = 0;
};

}  // namespace panal::sim
