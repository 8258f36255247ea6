// What a mistyped word may have been meant to be, and numbers that only the command line writes.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace panal::cli {

/// The known word that differs in the fewest letters; empty: none is near enough to be meant.
std::string find_closest(std::string_view typed, std::span<const std::string> candidates);

/// "1.5" or "3/2" in billionths; none: no such number, or one with more than nine decimals.
std::optional<int64_t> parse_cpus(std::string_view text);

}  // namespace panal::cli
