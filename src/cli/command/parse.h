// Words become flags and arguments, by the rules and in the words of Docker's clients.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

/// Goes on to the first word that is no flag if `stops` is set, else over all of them. `notes`: what to tell
/// about old names.
Result<Args> parse_line(std::span<const std::string> words, std::span<const Flags> tables, bool stops,
                        std::string& notes);

/// "requires at least 1 argument"; empty: the number is right.
std::string wrong_count(const Command& command, size_t given);

}  // namespace panal::cli
