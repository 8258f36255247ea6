// Which program runs a container. Pure.
#pragma once
#include <optional>

#include "base/result.h"
#include "model/named_runtime.h"

namespace panal {

/// Docker's names of what it brings itself, and Panal's: all of them are crun.
bool is_builtin_runtime(const std::string& name);
/// By --runtime; none: the engine's own.
Result<std::optional<NamedRuntime>> find_runtime(const std::string& name, const NamedRuntimes& configured);

}  // namespace panal
