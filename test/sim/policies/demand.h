// Simulates the CPU load of each service for the autoscaler. A service's running tasks share its load
// equally.
#pragma once
#include <string>

#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

class SimWorld;

class Demand {
 public:
  explicit Demand(const SimWorld& world) : world_(world) {}
  // Gives every service a new random load.
  void shift(Random& random) { epoch_ = random.next(); }
  // Counts the service's running containers.
  size_t running(const std::string& service_id) const;
  double cpu_per_task(const std::string& service_id) const;
  // Describes how the service's replica count misses its target, or returns an empty string.
  std::string explain_unconverged(const Service& service) const;

 private:
  double cpu_demand(const std::string& service_id) const;

  const SimWorld& world_;
  uint64_t epoch_ = 0;
};

}  // namespace panal::sim
