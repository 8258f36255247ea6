// Checks that the keys of a configuration exist in Traefik 2 or 3. A misspelled or misplaced key would
// otherwise be ignored, together with the protection that it stands for. This code does no I/O.
#pragma once
#include "model/traefik_options.h"

namespace panal::cli {

// Checks the options whose keys start with `prefix`. They may be both static and dynamic.
Result<> check_traefik_keys(const TraefikOptions& options, std::string_view prefix = {});

}  // namespace panal::cli
