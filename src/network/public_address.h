// Classifies IP addresses by whether the internet routes them. This code does no I/O.
#pragma once
#include <string_view>

namespace panal {

// The documentation ranges count as public, so that a lab can stand in for the internet. Returns false for
// text that is not an address. Callers use the result only for warnings and error messages.
bool is_public_address(std::string_view address);

}  // namespace panal
