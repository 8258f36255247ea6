#include "base/go_number.h"

#include <charconv>
#include <cmath>

#include "base/text.h"

namespace panal {
namespace {

template <class T>
std::string format_shortest(T number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Inf" : "+Inf";
  const double magnitude = std::abs(static_cast<double>(number));
  // Go's %v verb uses an exponent outside this range.
  const bool is_plain = magnitude == 0 || (magnitude >= 1e-4 && magnitude < 1e21);
  char text[64];
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  return {text, std::to_chars(text, text + sizeof text, number, format).ptr};
}

// Removes a leading sign, and returns true if it was a minus.
bool consume_number_sign(std::string& text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.erase(0, 1);
  return is_negative;
}

// Removes the underscores from a lowercase number. Fails unless each follows a digit or a base prefix, and
// precedes a digit.
bool remove_digit_separators(std::string& text) {
  const std::string_view digits = text.starts_with("0x") ? "0123456789abcdef" : "0123456789";
  for (size_t at = text.find('_'); at != text.npos; at = text.find('_', at + 1)) {
    if (at == 0 || at + 1 == text.size() || !digits.contains(text[at + 1])) return false;
    const bool follows_prefix = at == 2 && text[0] == '0' && std::string_view("box").contains(text[1]);
    if (!follows_prefix && !digits.contains(text[at - 1])) return false;
  }
  std::erase(text, '_');
  return true;
}

std::optional<int64_t> parse_magnitude(std::string_view digits, int base, bool is_negative) {
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), value, base);
  const uint64_t limit = uint64_t{INT64_MAX} + (is_negative ? 1 : 0);
  if (error != std::errc() || end != digits.end() || value > limit) return std::nullopt;
  return static_cast<int64_t>(is_negative ? 0 - value : value);
}

}  // namespace

std::string format_go_number(double number) { return format_shortest(number); }
std::string format_go_number(float number) { return format_shortest(number); }

std::optional<int64_t> parse_go_decimal(std::string_view text) {
  std::string digits(text);
  const bool is_negative = consume_number_sign(digits);
  return parse_magnitude(digits, 10, is_negative);
}

std::optional<int64_t> parse_go_integer(std::string_view text) {
  std::string digits = lower(text);
  const bool is_negative = consume_number_sign(digits);
  if (!remove_digit_separators(digits)) return std::nullopt;
  for (const auto& [prefix, base] : {std::pair{"0b", 2}, {"0o", 8}, {"0x", 16}})
    if (digits.starts_with(prefix)) return parse_magnitude(digits.substr(2), base, is_negative);
  const bool is_octal = digits.starts_with('0') && digits.find_first_of("89") == digits.npos;
  return parse_magnitude(digits, is_octal ? 8 : 10, is_negative);
}

std::optional<double> parse_go_float(std::string_view text) {
  std::string digits = lower(text);
  const bool is_negative = consume_number_sign(digits);
  if (!remove_digit_separators(digits)) return std::nullopt;
  // A hexadecimal number requires an exponent.
  const bool is_hex = digits.starts_with("0x") && digits.contains('p');
  if (is_hex) digits.erase(0, 2);
  double value = 0;
  const char* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, value,
                                            is_hex ? std::chars_format::hex : std::chars_format::general);
  if (error != std::errc() || end != last || digits.starts_with('-') || !std::isfinite(value))
    return std::nullopt;
  return is_negative ? -value : value;
}

std::optional<int64_t> parse_go_size(std::string_view text, int kilo) {
  constexpr std::string_view kUnitLetters = "bkmgtp";
  std::string number = lower(trim(text));
  // Reduce a suffix such as "mib" or "mb" to its first letter.
  if (number.ends_with("ib"))
    number.resize(number.size() - 2);
  else if (number.ends_with('b'))
    number.pop_back();
  const size_t power = number.empty() ? kUnitLetters.npos : kUnitLetters.find(number.back());
  if (power != kUnitLetters.npos) number.pop_back();
  if (number.ends_with(' ')) number.pop_back();

  const auto amount = parse_go_float(number);
  if (!amount || *amount < 0) return std::nullopt;
  const double bytes = *amount * (power == kUnitLetters.npos ? 1 : std::pow(kilo, power));
  if (bytes >= 0x1p63) return std::nullopt;
  return static_cast<int64_t>(bytes);
}

}  // namespace panal
