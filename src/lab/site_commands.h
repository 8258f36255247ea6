// Implements `panal lab site` and `panal lab move`. Each function returns the exit code.
#pragma once
#include "lab/command_context.h"

namespace panal {

Result<int> add_lab_site(const LabCommandContext& ctx);
Result<int> list_lab_sites(const LabCommandContext& ctx);
Result<int> remove_lab_site(const LabCommandContext& ctx);
Result<int> move_lab_node(const LabCommandContext& ctx);

}  // namespace panal
