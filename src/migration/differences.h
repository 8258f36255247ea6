// The documented differences between Docker and Panal that a host's objects would meet. It does no I/O.
#pragma once
#include "migration/layout.h"

namespace panal::migration {

// Returns a sentence for each, which names the objects.
std::vector<std::string> find_differences(const Inventory& inventory, const Layout& layout);

}  // namespace panal::migration
