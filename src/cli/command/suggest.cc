#include "cli/command/suggest.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/text.h"

namespace panal::cli {

/// Letters that must be put in, taken out, changed or swapped with their neighbour.
static size_t distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1), last(b.size() + 1), now(b.size() + 1);
  std::iota(last.begin(), last.end(), 0);
  for (size_t i = 1; i <= a.size(); ++i) {
    now[0] = i;
    for (size_t k = 1; k <= b.size(); ++k) {
      now[k] = std::min({last[k] + 1, now[k - 1] + 1, last[k - 1] + (a[i - 1] != b[k - 1])});
      const bool swapped = i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1];
      if (swapped) now[k] = std::min(now[k], before[k - 2] + 1);
    }
    std::swap(before, last);
    std::swap(last, now);
  }
  return last[b.size()];
}

std::string nearest(std::string_view typed, std::span<const std::string> known) {
  std::string best;
  size_t fewest = std::max<size_t>(2, typed.size() / 4 + 1);  // a third of a short word is another word
  for (const auto& word : known) {
    const size_t letters = distance(lower(typed), word);
    if (letters < fewest) {
      fewest = letters;
      best = word;
    }
  }
  return best;
}

std::optional<int64_t> parse_cpus(std::string_view text) {
  if (const size_t slash = text.find('/'); slash != text.npos) {
    const auto above = parse_int(text.substr(0, slash)), below = parse_int(text.substr(slash + 1));
    if (!above || !below || *below <= 0 || *above < 0 || *above > 1'000'000) return std::nullopt;
    if (*above * 1'000'000'000 % *below != 0) return std::nullopt;
    return *above * 1'000'000'000 / *below;
  }
  const size_t dot = std::min(text.find('.'), text.size());
  const std::string_view whole = text.substr(0, dot);
  std::string decimals(dot < text.size() ? text.substr(dot + 1) : "");
  if ((whole.empty() && decimals.empty()) || decimals.size() > 9 || whole.size() > 6) return std::nullopt;
  if ((std::string(whole) + decimals).find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  decimals.resize(9, '0');
  return parse_int(whole.empty() ? "0" : whole).value_or(0) * 1'000'000'000 + *parse_int(decimals);
}

}  // namespace panal::cli
