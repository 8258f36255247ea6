// Parses and formats numbers as Go does, so that Panal reads every spelling that Docker reads.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

// Returns the shortest text that round-trips, such as "0.1" or "1e+21".
std::string format_go_number(double number);
std::string format_go_number(float number);

// Parses a decimal integer with an optional sign, like strconv.Atoi.
std::optional<int64_t> parse_go_decimal(std::string_view text);
// Parses an integer as Go's flags do: also "0x1f", "0b11", "0o17", "1_000", and "017" as octal. Unlike in Go,
// "08" is a decimal number.
std::optional<int64_t> parse_go_integer(std::string_view text);
// Parses a finite number like strconv.ParseFloat: "+1.5", ".5", "1e3", "1_000" or "0x1p-2".
std::optional<double> parse_go_float(std::string_view text);
// Parses a size such as "4096", "1.5g" or "512 MiB" into bytes. `kilo` is 1000 or 1024, and applies to every
// spelling of a unit.
std::optional<int64_t> parse_go_size(std::string_view text, int kilo);

}  // namespace panal
