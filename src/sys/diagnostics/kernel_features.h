// Finds out which features the kernel has by using them, which also loads their modules.
#pragma once
#include <set>
#include <string>
#include <vector>

namespace panal {

// Returns those of "overlay", "nf_tables" and the interface kinds that the kernel reports as unsupported.
// Interfaces are created in a temporary network namespace. Without privileges, it returns nothing. Blocks.
std::set<std::string> missing_kernel_features(const std::vector<std::string>& interface_kinds);

// Returns whether the kernel has mount_setattr(), which makes a tree of mounts read-only. It needs no
// privileges.
bool has_mount_setattr();

}  // namespace panal
