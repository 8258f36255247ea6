// What save and export have in common.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// The answer to a GET goes into the file of --output, whole or not at all, or to stdout if that is no
/// terminal.
Result<int> download(Session& session, const std::string& path);

}  // namespace panal::cli
