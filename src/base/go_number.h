// Formats floating-point numbers like Go's fmt package, with the shortest text that round-trips.
#pragma once
#include <string>

namespace panal {

// Returns text such as "0.1" or "1e+21".
std::string format_go_number(double number);
std::string format_go_number(float number);

}  // namespace panal
