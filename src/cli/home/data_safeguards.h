// Finds the changes after which a service would start without its data.
#pragma once
#include "cli/home/safeguards.h"

namespace panal::home {

// Fails for a move to a node that lacks the data or the settings, and for an existing volume that differs
// from its edited definition or has not been converted.
Result<> check_data_is_kept(const compose::Context& ctx, const Candidate& candidate);
std::vector<std::string> find_data_questions(const compose::Context& ctx, const Candidate& candidate);

}  // namespace panal::home
