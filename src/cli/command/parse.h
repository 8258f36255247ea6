// Words become flags and arguments, by the rules and in the words of Docker's clients.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

/// Goes on to the first word that is no flag if `stops` is set, else over all of them. `notes`: what to tell
/// about old names.
Result<Args> parse_args(std::span<const std::string> argv, std::span<const Flags> flag_sets,
                        bool stop_at_positional, std::string& deprecation_notices);

/// "requires at least 1 argument"; empty: the number is right.
std::string check_argument_count(const Command& command, size_t count);

}  // namespace panal::cli
