// Converts between Unix st_mode values and Go's fs.FileMode, which the Docker API and BuildKit's protocol
// use. The two have the same permission bits, but different type and special bits.
#pragma once
#include <cstdint>

namespace panal {

uint32_t unix_mode(uint32_t go_mode);
uint32_t go_mode(uint32_t unix_mode);

}  // namespace panal
