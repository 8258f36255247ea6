#include "sim/lifetimes/scenario.h"

#include <fmt/format.h>

#include "sim/lifetimes/person.h"

namespace panal::lifetime_sim {

static std::map<std::string, uint64_t> g_situation_counts;

std::string run_seed(uint64_t seed, bool verbose) {
  World world(seed);
  Person person(world);
  person.set_up();
  person.deploy();
  for (int steps = world.random.between(8, 18); steps > 0 && world.violation.empty(); --steps)
    if (!person.step()) break;
  return end_run(world, verbose);
}

std::string end_run(const World& world, bool verbose) {
  if (verbose || !world.violation.empty())
    for (const std::string& line : world.trace) fmt::print("{}\n", line);
  for (const std::string& situation : world.situations) ++g_situation_counts[situation];
  return world.violation;
}

void print_situation_counts() {
  for (const auto& [situation, count] : g_situation_counts) fmt::print("{:6} {}\n", count, situation);
}

}  // namespace panal::lifetime_sim
