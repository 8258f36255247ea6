// Parses command-line arguments into flags and positional arguments. The syntax and the error messages are
// those of the Docker CLI.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

// With `stop_at_positional`, everything from the first positional argument on is positional. Warnings about
// deprecated flags are appended to `deprecation_notices`. With `command_name`, the error for a Docker flag
// that Panal does not support explains the reason.
Result<Args> parse_args(std::span<const std::string> argv, std::span<const Flags> flag_sets,
                        bool stop_at_positional, std::string& deprecation_notices,
                        std::string_view command_name = {});

// Returns the flag with this long name, or null.
const Flag* find_flag(std::span<const Flags> flag_sets, std::string_view name);

// Returns a message such as "requires at least 1 argument", or an empty string if the count is valid.
std::string check_argument_count(const Command& command, size_t count);

// Converts "1.5" or "3/2" to nano-CPUs. Returns nullopt if the number is invalid or has more than nine
// decimals.
std::optional<int64_t> parse_cpus(std::string_view text);

}  // namespace panal::cli
