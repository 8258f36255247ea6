// Modes of files as Docker's API and BuildKit's protocol have them: Go's bits for the kind of a file, Unix's
// for what may be done with it.
#pragma once
#include <cstdint>

namespace panal {

uint32_t unix_mode(uint32_t go_mode);
uint32_t go_mode(uint32_t unix_mode);

}  // namespace panal
