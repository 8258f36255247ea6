// Prints the result of a frontend subrequest, which --check and --call send instead of a build.
#pragma once
#include <map>
#include <string>

namespace panal::cli {

// Prints to stdout and returns the exit code. `dockerfile` is the path to show to the user.
int print_subrequest_result(const std::map<std::string, std::string>& metadata,
                            const std::string& dockerfile);

}  // namespace panal::cli
