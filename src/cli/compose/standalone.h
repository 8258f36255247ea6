// `docker-compose`: Compose where it is a program of its own.
#pragma once
#include <span>
#include <string>
#include <vector>

namespace panal::compose {

/// Its words as `docker` takes them. Flags that lead to an engine stand among its own there:
/// "-H ssh://a -f x.yaml up" is "-H ssh://a compose -f x.yaml up".
std::vector<std::string> translate_standalone_args(std::span<const std::string> args);

}  // namespace panal::compose
