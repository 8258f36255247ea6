// Suggests corrections for mistyped commands and flags, and parses CPU counts.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace panal::cli {

// Returns the candidate with the smallest edit distance, or an empty string if none is close enough.
std::string find_closest(std::string_view typed, std::span<const std::string> candidates);

// Converts "1.5" or "3/2" to nano-CPUs. Returns nullopt if the number is invalid or has more than nine
// decimals.
std::optional<int64_t> parse_cpus(std::string_view text);

}  // namespace panal::cli
