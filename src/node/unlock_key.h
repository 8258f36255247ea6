// Generates and parses the key that unlocks a manager after a restart. The format is SwarmKit's: "SWMKEY-1-"
// and 32 bytes in base64.
#pragma once
#include <string>

#include "base/result.h"
#include "io/entropy.h"

namespace panal {

std::string make_unlock_key(Entropy& entropy);
// Returns the canonical form of a key, ignoring whitespace, line breaks and a byte order mark. Fails with
// kInvalid for malformed input.
Result<std::string> parse_unlock_key(const std::string& input);

}  // namespace panal
