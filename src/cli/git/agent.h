// The hidden command `panal __git fetch|deploy`, which the daemon runs to follow a repository.
#pragma once
#include <span>
#include <string>

namespace panal::git {

int run_git_agent(std::span<const std::string> arguments);

}  // namespace panal::git
