// "(did you mean RUN?)": what was probably meant by a word that is none of those that count.
#pragma once
#include <span>
#include <string>
#include <string_view>

namespace panal {

/// The one among `words` that differs in fewer than three letters, and in the fewest; "": none, or the word
/// is among them.
std::string closest_match(std::string_view word, std::span<const std::string> candidates);
/// " (did you mean ...?)", or nothing.
std::string did_you_mean(std::string_view word, std::span<const std::string> candidates);

}  // namespace panal
