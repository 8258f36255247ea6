// Fixed cases in which the containers of a project start by themselves: after a boot, or after an exit.
#pragma once
#include <span>

#include "sim/engine/script.h"

namespace panal::engine_sim {

std::span<const FixedCase> boot_cases();

}  // namespace panal::engine_sim
