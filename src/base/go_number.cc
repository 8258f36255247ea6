#include "base/go_number.h"

#include <charconv>
#include <cmath>

namespace panal {
namespace {

template <class T>
std::string shortest(T number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Inf" : "+Inf";
  const double size = std::abs(static_cast<double>(number));
  const bool is_plain = size == 0 || (size >= 1e-4 && size < 1e21);
  char text[64];
  const auto form = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  return {text, std::to_chars(text, text + sizeof text, number, form).ptr};
}

}  // namespace

std::string go_number(double number) { return shortest(number); }
std::string go_number(float number) { return shortest(number); }

}  // namespace panal
