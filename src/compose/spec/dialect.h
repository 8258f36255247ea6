// Docker has two readers for the same file format, and they disagree about quoting, splitting and merging.
#pragma once
#include <cstdint>

namespace panal::compose {

enum class Dialect : uint8_t {
  kCompose,  // the rules of `docker compose`
  kStack,    // the rules of `docker stack deploy`, with Compose's rules for fields that it lacks
};

}  // namespace panal::compose
