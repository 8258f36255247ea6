// Numbers as Go's fmt prints them: with the fewest digits that give the same number again.
#pragma once
#include <string>

namespace panal {

/// 0.1, 1e+21.
std::string format_go_number(double number);
std::string format_go_number(float number);

}  // namespace panal
