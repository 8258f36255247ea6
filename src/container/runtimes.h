// Resolves the --runtime option to the OCI runtime that runs a container.
#pragma once
#include <optional>

#include "base/result.h"
#include "model/named_runtime.h"

namespace panal {

// Returns whether `name` is one of Docker's or Panal's names for the built-in runtime, which is crun.
bool is_builtin_runtime(const std::string& name);
// Returns the configured runtime of that name, or nullopt for the built-in one.
Result<std::optional<NamedRuntime>> find_runtime(const std::string& name, const NamedRuntimes& configured);

}  // namespace panal
