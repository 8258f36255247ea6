// What may stand at the end of a line behind `compose`.
#pragma once
#include <set>
#include <string>
#include <vector>

namespace panal::compose {

/// `words`: those between "compose" and the last one, which is not yet whole.
std::set<std::string> completions(const std::vector<std::string>& arguments, const std::string& last);

}  // namespace panal::compose
