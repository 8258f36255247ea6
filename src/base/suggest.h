// Suggests corrections for misspelled words, as in "(did you mean RUN?)".
#pragma once
#include <span>
#include <string>
#include <string_view>

namespace panal {

// Returns the candidate with the smallest edit distance, if that is less than three. Returns "" if there is
// none or if `word` is itself a candidate.
std::string closest_match(std::string_view word, std::span<const std::string> candidates);
// Like closest_match(), for the commands and flags of the CLI. Many of them are short and similar, so it
// tolerates one edit per four characters, and at least one. It ignores the case of `word`, and a swap of two
// adjacent characters counts as one edit. Unlike closest_match(), it also returns an exact match.
std::string closest_command_word(std::string_view word, std::span<const std::string> candidates);
// Returns " (did you mean X?)", or "" if no candidate is close.
std::string did_you_mean(std::string_view word, std::span<const std::string> candidates);

}  // namespace panal
