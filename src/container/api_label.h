// The label panal.api=read, which gives a container a socket that can only read.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

// Fails unless the label is absent or "read", because any other value would leave the container full access.
Result<bool> wants_read_api(const std::map<std::string, std::string>& labels);

}  // namespace panal
