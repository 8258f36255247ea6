// Parses signal names as Docker's clients, images and settings write them.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// Accepts forms such as "SIGTERM", "term", "15", "RTMIN+3" and "SIGRTMAX-1".
Result<int> parse_signal(const std::string& text);

}  // namespace panal
