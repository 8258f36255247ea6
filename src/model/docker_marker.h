// The file with which `panal migrate` keeps an installed Docker from starting. While it exists, Panal takes
// Docker's paths and names as if Docker were not installed.
#pragma once

namespace panal {

inline constexpr const char* kDockerDisabledFile = "/etc/panal/docker-disabled";

}  // namespace panal
