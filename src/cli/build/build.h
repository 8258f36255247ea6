// Implements `panal build`. It uses the BuildKit protocol where possible, and the classic POST /build
// endpoint otherwise.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Selects the builder and runs the build.
Result<int> build_image(Session& session);
Flags build_flags();
// Returns a given flag that selects the classic builder, or an empty string. --squash and --force-rm do not
// select it, although they have no effect with BuildKit.
std::string find_classic_only_flag(const Args& args);
// Returns the first given flag that only BuildKit supports, or an empty string.
std::string find_buildkit_only_flag(const Args& args);
// Runs the build with the classic builder.
Result<int> build_classic(Session& session);

}  // namespace panal::cli
