// The label panal.api=read, which gives a container a socket that can only read.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

// Fails unless the label is absent or "read", because any other value would leave the container full access.
Result<bool> wants_read_api(const std::map<std::string, std::string>& labels);

// Whether the label is probably meant to be panal.api=read.
bool resembles_api_label(const std::string& key, const std::string& value);
// Fails if such a label stands in place of the correct one.
Result<> check_api_label_spelling(const std::map<std::string, std::string>& labels);

}  // namespace panal
