// Downloads an archive for `image save` and `container export`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Writes the body of a GET request to the --output file, atomically, or to stdout. It refuses to write to a
// terminal.
Result<int> download(Session& session, const std::string& path);

}  // namespace panal::cli
