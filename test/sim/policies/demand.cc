#include "sim/policies/demand.h"

#include <cmath>

#include "sim/world.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

double Demand::processors(const std::string& service_id) const {
  Random random(std::hash<std::string>()(service_id) ^ tide_);
  return static_cast<double>(random.below(300)) / 100;
}

size_t Demand::running(const std::string& service_id) const {
  size_t running = 0;
  for (const auto& n : world_.nodes)
    for (const auto& [id, c] : n->machine->containers) running += c.running && c.service_id == service_id;
  return running;
}

double Demand::share(const std::string& service_id) const {
  const size_t tasks = running(service_id);
  return tasks == 0 ? 0 : processors(service_id) / static_cast<double>(tasks);
}

// A load within a tenth of the wanted one moves nothing.
std::string Demand::lacks(const Service& s) const {
  const auto asked = policies_of(s.spec);
  if (!asked || !asked->autoscale || !asked->autoscale->cpu || has_open_update(s)) return {};
  const auto tasks = static_cast<double>(replicas_of(s));
  const double wanted = processors(s.meta.id) / *asked->autoscale->cpu;
  const auto least = static_cast<double>(asked->autoscale->least);
  const auto most = static_cast<double>(asked->autoscale->most);
  if (std::abs(wanted / tasks - 1) < 0.11 || std::clamp(std::ceil(wanted), least, most) == tasks) return {};
  return "service " + s.spec.name + " has " + std::to_string(replicas_of(s)) +
         " tasks, and enough to do for " + std::to_string(wanted);
}

}  // namespace panal::sim
