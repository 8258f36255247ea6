// Runs the commands that are shell scripts, because they also run on hosts on which Panal is not installed
// yet.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Replaces the client with the command's script in the directory "setup" beside it. The source of the scripts
// is in packaging/setup. They get each flag as --NAME=VALUE, then "--", and then the other arguments.
Result<int> run_setup_script(Session& session);

}  // namespace panal::cli
