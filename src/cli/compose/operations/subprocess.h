// Delegates work to other `panal` commands, which handle terminals, registries and builders.
#pragma once
#include "cli/compose/containers.h"

namespace panal::compose {

// Runs `panal ARGS...` with the same terminal and daemon, and returns its exit code. If `input` is set, it
// replaces standard input.
Result<int> run_cli(const CommandContext& ctx, const std::vector<std::string>& args,
                    const std::string* input = nullptr);

Result<> pull_image(const CommandContext& ctx, const Project& project, const std::string& service,
                    bool is_quiet);

// Returns the names of a container's anonymous volumes by mount path.
Result<std::map<std::string, std::string>> list_anonymous_volumes(const Api& api, const std::string& id);

}  // namespace panal::compose
