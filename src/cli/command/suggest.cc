#include "cli/command/suggest.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/text.h"

namespace panal::cli {

// Counts insertions, deletions, substitutions and transpositions of adjacent characters.
static size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> two_rows_back(b.size() + 1), previous_row(b.size() + 1), current_row(b.size() + 1);
  std::iota(previous_row.begin(), previous_row.end(), 0);
  for (size_t i = 1; i <= a.size(); ++i) {
    current_row[0] = i;
    for (size_t k = 1; k <= b.size(); ++k) {
      current_row[k] = std::min(
          {previous_row[k] + 1, current_row[k - 1] + 1, previous_row[k - 1] + (a[i - 1] != b[k - 1])});
      const bool swapped = i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1];
      if (swapped) current_row[k] = std::min(current_row[k], two_rows_back[k - 2] + 1);
    }
    std::swap(two_rows_back, previous_row);
    std::swap(previous_row, current_row);
  }
  return previous_row[b.size()];
}

std::string find_closest(std::string_view typed, std::span<const std::string> candidates) {
  std::string best;
  size_t min_distance = std::max<size_t>(2, typed.size() / 4 + 1);  // Short words allow only one edit.
  for (const auto& word : candidates) {
    const size_t edits = edit_distance(lower(typed), word);
    if (edits < min_distance) {
      min_distance = edits;
      best = word;
    }
  }
  return best;
}

std::optional<int64_t> parse_cpus(std::string_view text) {
  if (const size_t slash = text.find('/'); slash != text.npos) {
    const auto numerator = parse_int(text.substr(0, slash)), denominator = parse_int(text.substr(slash + 1));
    if (!numerator || !denominator || *denominator <= 0 || *numerator < 0 || *numerator > 1'000'000)
      return std::nullopt;
    if (*numerator * 1'000'000'000 % *denominator != 0) return std::nullopt;
    return *numerator * 1'000'000'000 / *denominator;
  }
  const size_t dot = std::min(text.find('.'), text.size());
  const std::string_view integer_part = text.substr(0, dot);
  std::string decimals(dot < text.size() ? text.substr(dot + 1) : "");
  if ((integer_part.empty() && decimals.empty()) || decimals.size() > 9 || integer_part.size() > 6)
    return std::nullopt;
  if ((std::string(integer_part) + decimals).find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  decimals.resize(9, '0');
  return parse_int(integer_part.empty() ? "0" : integer_part).value_or(0) * 1'000'000'000 +
         *parse_int(decimals);
}

}  // namespace panal::cli
