// Words of Docker's client that Panal does not have, and why, or what does it here.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal::cli {

/// Empty: it is no such word.
std::string_view why_missing(const std::vector<std::string>& words);

/// What parsing a line complains of; with the reason if it is a flag of Docker's client that is left out.
std::string with_reason(std::string_view command, const std::string& complaint);

}  // namespace panal::cli
