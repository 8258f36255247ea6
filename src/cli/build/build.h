// Implements `panal build`. It uses the BuildKit protocol where possible, and the classic POST /build
// endpoint otherwise.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Selects the builder and runs the build.
Result<int> build_image(Session& session);
Flags build_flags();
// Runs the build with the classic builder.
Result<int> build_classic(Session& session);

}  // namespace panal::cli
