// Signals as Docker's clients, images and settings name them. Pure.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

/// "SIGTERM", "term", "15", "RTMIN+3", "SIGRTMAX-1".
Result<int> parse_signal(const std::string& text);

}  // namespace panal
