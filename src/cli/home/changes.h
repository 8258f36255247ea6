// Compares the containers at home with a new release and with the current one.
#pragma once
#include "cli/home/safeguards.h"

namespace panal::home {

// Fills in `changes`, `stranded`, `present` and `is_unchanged`, and adds warnings. `out.release` must be
// complete.
Result<> compare_containers(const compose::Context& ctx, const Candidate& candidate, Preparation& out);

}  // namespace panal::home
