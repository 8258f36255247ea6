// Shell completion for `panal compose`.
#pragma once
#include <set>
#include <string>
#include <vector>

namespace panal::compose {

// `arguments` are the complete arguments after "compose", and `last` is the partial one.
std::set<std::string> completions(const std::vector<std::string>& arguments, const std::string& last);

}  // namespace panal::compose
