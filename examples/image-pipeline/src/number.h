#pragma once
#include <charconv>
#include <optional>
#include <string_view>

namespace pipeline {

// Parses a decimal integer. It fails if the text has other characters or the value does not fit in T.
template <class T>
std::optional<T> parse_number(std::string_view text) {
  T value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace pipeline
