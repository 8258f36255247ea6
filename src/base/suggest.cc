#include "base/suggest.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace panal {

static constexpr size_t kLongestWord = 64;  // nobody mistypes more, and the work grows with its square
static constexpr size_t kFar = 3;

// How many letters differ: insertions, deletions, replacements.
static size_t letters_apart(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t corner = std::exchange(row[0], i);
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, corner + (a[i - 1] == b[j - 1] ? 0 : 1)});
      corner = above;
    }
  }
  return row.back();
}

std::string nearest_word(std::string_view word, std::span<const std::string> words) {
  if (word.empty() || word.size() > kLongestWord) return "";
  std::string best;
  std::pair<size_t, bool> least{kFar, false};  // of equally near ones that with the same first letter
  for (const auto& other : words) {
    if (other == word) return "";
    if (other.empty() || other.size() >= word.size() + kFar || word.size() >= other.size() + kFar) continue;
    const std::pair<size_t, bool> apart{letters_apart(word, other), other[0] != word[0]};
    if (apart >= least) continue;
    least = apart;
    best = other;
  }
  return best;
}

std::string did_you_mean(std::string_view word, std::span<const std::string> words) {
  const std::string other = nearest_word(word, words);
  return other.empty() ? "" : " (did you mean " + other + "?)";
}

}  // namespace panal
