// How much there is to do for each service (panal.autoscale). Its running tasks share it.
#pragma once
#include <string>

#include "sim/random.h"
#include "store/store.h"

namespace panal::sim {

class SimWorld;

class Demand {
 public:
  explicit Demand(const SimWorld& world) : world_(world) {}
  /// Every service has another one from now on.
  void shift(Random& random) { epoch_ = random.next(); }
  /// Tasks of the service.
  size_t running(const std::string& service_id) const;
  /// How much of a processor each task of the service uses.
  double cpu_per_task(const std::string& service_id) const;
  /// Why the service has another number of tasks than it asks for; empty when it has the right one.
  std::string explain_unconverged(const Service& service) const;

 private:
  double cpu_demand(const std::string& service_id) const;

  const SimWorld& world_;
  uint64_t epoch_ = 0;
};

}  // namespace panal::sim
