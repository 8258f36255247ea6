// The hidden command `panal __home SOCKET DATA_ROOT prepare|upload|converge|operate`, which the daemon runs
// at a project's home.
#pragma once
#include <span>
#include <string>

namespace panal::home {

int run_home_agent(const std::string& bin_dir, std::span<const std::string> arguments);

}  // namespace panal::home
