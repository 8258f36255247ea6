// What `panal build` consists of, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// build.cc: by BuildKit's protocol, or by the classic route where only that knows what is asked for
Result<int> build_image(Session& session);
// flags.cc
Flags build_flags();
/// The first flag that only the classic route knows; empty: there is none.
std::string find_classic_only_flag(const Args& args);
/// The first flag that the classic route does not know.
std::string find_buildkit_only_flag(const Args& args);
// classic.cc
Result<int> build_classic(Session& session);

}  // namespace panal::cli
