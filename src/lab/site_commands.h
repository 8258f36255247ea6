// Implements `panal lab site` and `panal lab move`. Each function returns the exit code.
//
// A site is a simulated location of lab nodes, with its own subnet, NAT behavior and MTU.
#pragma once
#include "lab/command_context.h"

namespace panal {

Result<int> add_lab_site(const LabCommandContext& ctx);
Result<int> list_lab_sites(const LabCommandContext& ctx);
Result<int> remove_lab_site(const LabCommandContext& ctx);
Result<int> move_lab_node(const LabCommandContext& ctx);

}  // namespace panal
