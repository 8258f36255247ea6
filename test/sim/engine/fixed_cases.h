// Scripted cases for situations that random commands and faults reach only in rare seeds. Any change to the
// engine's I/O calls changes what a seed does, so a bug that a seed has found gets a case here.
#pragma once
#include <cstdint>
#include <string>

namespace panal::engine_sim {

// Returns the first violation, or an empty string. The seed determines only the delays and the IDs.
std::string run_fixed_cases(uint64_t seed, bool verbose);

}  // namespace panal::engine_sim
