// What a builder says about a Dockerfile: --check and --call.
#pragma once
#include <map>
#include <string>

namespace panal::cli {

/// To stdout; the exit code. `dockerfile`: as the user knows it.
int print_subrequest_result(const std::map<std::string, std::string>& metadata,
                            const std::string& dockerfile);

}  // namespace panal::cli
