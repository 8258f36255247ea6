// What other commands of `panal` do for a project: they know terminals, registries and builders.
#pragma once
#include "cli/compose/containers.h"

namespace panal::compose {

/// Runs `panal WORDS...` with this command's terminal and engine; its exit code. `input`: what it reads
/// instead of the terminal.
Result<int> run_cli(const CommandContext& ctx, const std::vector<std::string>& args,
                    const std::string* input = nullptr);

Result<> pull_image(const CommandContext& ctx, const Project& project, const std::string& service,
                    bool is_quiet);

/// Where volumes without a name of the file's lie in a container, and which they are.
Result<std::map<std::string, std::string>> list_anonymous_volumes(const Api& api, const std::string& id);

}  // namespace panal::compose
