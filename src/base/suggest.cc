#include "base/suggest.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace panal {

static constexpr size_t kMaxWordLength = 64;  // The comparison takes quadratic time.
static constexpr size_t kRejectedDistance = 3;

// Returns the Levenshtein distance: the number of insertions, deletions and substitutions.
static size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i);
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row.back();
}

std::string closest_match(std::string_view word, std::span<const std::string> candidates) {
  if (word.empty() || word.size() > kMaxWordLength) return "";
  std::string best;
  std::pair<size_t, bool> best_score{kRejectedDistance, false};  // A tie prefers the same first letter.
  for (const auto& candidate : candidates) {
    if (candidate == word) return "";
    if (candidate.empty() || candidate.size() >= word.size() + kRejectedDistance ||
        word.size() >= candidate.size() + kRejectedDistance)
      continue;
    const std::pair<size_t, bool> score{edit_distance(word, candidate), candidate[0] != word[0]};
    if (score >= best_score) continue;
    best_score = score;
    best = candidate;
  }
  return best;
}

std::string did_you_mean(std::string_view word, std::span<const std::string> candidates) {
  const std::string candidate = closest_match(word, candidates);
  return candidate.empty() ? "" : " (did you mean " + candidate + "?)";
}

}  // namespace panal
