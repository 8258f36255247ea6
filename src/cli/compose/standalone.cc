#include "cli/compose/standalone.h"

#include <algorithm>

#include "cli/command/help.h"
#include "cli/compose/compose.h"

namespace panal::compose {

// Recognizes the forms "--file", "--file=x", "-f" and "-fx".
static const cli::Flag* find_flag(const std::string& arg, cli::Flags known) {
  const std::string name = arg.substr(0, arg.find('='));
  const auto found = std::ranges::find_if(known, [&](const cli::Flag& flag) {
    const bool is_letter = arg.size() > 1 && arg[1] != '-';
    return is_letter ? arg[1] == flag.shorthand : name == "--" + std::string(flag.name);
  });
  return found == known.end() ? nullptr : &*found;
}

static bool takes_next_arg(const cli::Flag& flag, const std::string& arg) {
  const bool has_value = arg.starts_with("--") ? arg.contains('=') : arg.size() > 2;
  return flag.type != cli::FlagType::kBool && !has_value;
}

std::vector<std::string> translate_standalone_args(std::span<const std::string> args) {
  std::vector<std::string> out;
  std::vector<std::string> compose_args = {"compose"};
  size_t pos = 0;
  while (pos < args.size() && args[pos].starts_with('-')) {
    const cli::Flag* flag = find_flag(args[pos], global_flags());
    const bool is_compose_flag = flag != nullptr;
    if (!is_compose_flag) flag = find_flag(args[pos], cli::global_flags());
    // Only the flags of `docker` go before "compose". An unknown flag goes to Compose, which rejects it.
    std::vector<std::string>& destination = is_compose_flag || !flag ? compose_args : out;
    const size_t count = flag && takes_next_arg(*flag, args[pos]) ? 2 : 1;
    for (const size_t end = std::min(pos + count, args.size()); pos < end; ++pos)
      destination.push_back(args[pos]);
  }
  out.insert(out.end(), compose_args.begin(), compose_args.end());
  out.insert(out.end(), args.begin() + static_cast<long>(pos), args.end());
  return out;
}

}  // namespace panal::compose
