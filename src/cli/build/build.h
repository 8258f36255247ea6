// What `panal build` consists of, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// build.cc: by BuildKit's protocol, or by the classic route where only that knows what is asked for
Result<int> build_image(Session& s);
// flags.cc
Flags build_flags();
/// The first flag that only the classic route knows; empty: there is none.
std::string classic_flag(const Args& args);
/// The first flag that the classic route does not know.
std::string modern_flag(const Args& args);
// classic.cc
Result<int> build_classic(Session& s);

}  // namespace panal::cli
