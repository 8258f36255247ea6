#include "cli/compose/standalone.h"

#include <algorithm>

#include "cli/command/help.h"
#include "cli/compose/compose.h"

namespace panal::compose {

// "--file", "--file=x", "-f", "-fx".
static const cli::Flag* flag_of(const std::string& word, cli::Flags known) {
  const std::string name = word.substr(0, word.find('='));
  const auto found = std::ranges::find_if(known, [&](const cli::Flag& flag) {
    const bool is_letter = word.size() > 1 && word[1] != '-';
    return is_letter ? word[1] == flag.letter : name == "--" + std::string(flag.name);
  });
  return found == known.end() ? nullptr : &*found;
}

static bool takes_next_word(const cli::Flag& flag, const std::string& word) {
  const bool has_value = word.starts_with("--") ? word.contains('=') : word.size() > 2;
  return flag.kind != cli::Kind::kSwitch && !has_value;
}

std::vector<std::string> words_of_standalone(std::span<const std::string> words) {
  std::vector<std::string> out;
  std::vector<std::string> own = {"compose"};
  size_t at = 0;
  while (at < words.size() && words[at].starts_with('-')) {
    const cli::Flag* flag = flag_of(words[at], global_flags());
    const bool is_own = flag != nullptr;
    if (!is_own) flag = flag_of(words[at], cli::global_flags());
    std::vector<std::string>& into = is_own || !flag ? own : out;
    const size_t count = flag && takes_next_word(*flag, words[at]) ? 2 : 1;
    for (const size_t end = std::min(at + count, words.size()); at < end; ++at) into.push_back(words[at]);
  }
  out.insert(out.end(), own.begin(), own.end());
  out.insert(out.end(), words.begin() + static_cast<long>(at), words.end());
  return out;
}

}  // namespace panal::compose
