// Supports running the CLI under the name `docker-compose`.
#pragma once
#include <span>
#include <string>
#include <vector>

namespace panal::compose {

// Converts the arguments of `docker-compose` to those of `docker`. The former mixes connection flags with
// Compose flags, so "-H ssh://a -f x.yaml up" becomes "-H ssh://a compose -f x.yaml up".
std::vector<std::string> translate_standalone_args(std::span<const std::string> args);

}  // namespace panal::compose
