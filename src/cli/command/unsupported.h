// Words of Docker's client that Panal does not have, and why, or what does it here.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal::cli {

/// Empty: it is no such word.
std::string_view explain_unsupported_command(const std::vector<std::string>& args);

/// What parsing a line complains of; with the reason if it is a flag of Docker's client that is left out.
std::string explain_unsupported_flag(std::string_view command, const std::string& parse_error);

}  // namespace panal::cli
