#include "sim/upgrades/scenario.h"

#include "sim/lifetimes/scenario.h"
#include "sim/upgrades/person.h"

namespace panal::upgrade_sim {

std::string run_seed(uint64_t seed, bool verbose) {
  World world(seed);
  Person person(world);
  person.set_up();
  for (int steps = world.random.between(4, 10); steps > 0 && world.violation.empty(); --steps) person.step();
  if (world.violation.empty()) person.finish();
  return lifetime_sim::end_run(world, verbose);
}

}  // namespace panal::upgrade_sim
