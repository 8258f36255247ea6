// Provides the version that the client reports. Tools run `docker --version` to choose features, so under the
// names docker and docker-compose the client reports the Docker release that it is compatible with.
#pragma once
#include <string>

namespace panal::cli {

bool is_called_as_docker();
// Returns Panal's version, or the compatible Docker release.
std::string client_version();
// Returns the output of --version. It always contains Panal's name and version.
std::string version_line();

}  // namespace panal::cli
