// The key that opens the managers' files after a restart, as Swarm's: "SWMKEY-1-<32 bytes, base64>".
#pragma once
#include <string>

#include "base/result.h"
#include "io/entropy.h"

namespace panal {

std::string make_unlock_key(Entropy& entropy);
/// As make_unlock_key() has written it, from what users paste or read from a file: with blanks, line ends, a
/// byte order mark. kInvalid for what can be no key.
Result<std::string> parse_unlock_key(const std::string& input);

}  // namespace panal
