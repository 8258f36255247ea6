// Which program runs a container. Pure.
#pragma once
#include <optional>

#include "base/result.h"
#include "model/named_runtime.h"

namespace panal {

/// Docker's names of what it brings itself, and Panal's: all of them are crun.
bool is_own_runtime(const std::string& name);
/// By --runtime; none: the engine's own.
Result<std::optional<RuntimeProgram>> find_runtime(const std::string& name, const RuntimePrograms& named);

}  // namespace panal
