// Generates names for containers that were created without one.
#pragma once
#include <functional>
#include <string>

#include "io/entropy.h"

namespace panal {

// Returns a name such as "amber_clover", with a number appended after repeated conflicts.
std::string random_name(Entropy& entropy, const std::function<bool(const std::string& name)>& is_taken);

}  // namespace panal
