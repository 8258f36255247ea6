#include "cli/flags.h"

#include <algorithm>

#include "base/suggest.h"

namespace panal {

static Error unknown_flag(const std::string& name, const std::vector<Flag>& known_flags) {
  std::vector<std::string> names;
  for (const auto& flag : known_flags) names.push_back(flag.name);
  const std::string suggestion = closest_match(name, names);
  return {Code::kInvalid,
          "unknown flag: --" + name + (suggestion.empty() ? "" : " (did you mean --" + suggestion + "?)")};
}

const std::vector<std::string>& Args::get_list(const std::string& name) const {
  static const std::vector<std::string> kEmpty;
  auto it = flags.find(name);
  return it == flags.end() ? kEmpty : it->second;
}

Result<Args> parse_flags(const std::vector<std::string>& argv, const std::vector<Flag>& known_flags,
                         Positionals positionals) {
  Args out;
  for (size_t i = 0; i < argv.size(); ++i) {
    const std::string& arg = argv[i];
    if (arg == "--") {
      out.positional.insert(out.positional.end(), argv.begin() + static_cast<long>(i) + 1, argv.end());
      break;
    }
    if (arg.starts_with("--")) {
      const size_t equals = arg.find('=');
      const std::string name = arg.substr(2, equals == std::string::npos ? equals : equals - 2);
      const auto flag = std::ranges::find(known_flags, name, &Flag::name);
      if (flag == known_flags.end()) return std::unexpected(unknown_flag(name, known_flags));
      if (equals != std::string::npos)
        out.flags[name].push_back(arg.substr(equals + 1));
      else if (flag->is_bool)
        out.flags[name].push_back("true");
      else if (i + 1 < argv.size())
        out.flags[name].push_back(argv[++i]);
      else
        return fail(Code::kInvalid, "flag needs an argument: --" + name);
    } else if (arg.size() > 1 && arg[0] == '-') {
      for (size_t k = 1; k < arg.size(); ++k) {
        const auto flag = std::ranges::find(known_flags, arg[k], &Flag::shorthand);
        if (flag == known_flags.end())
          return fail(Code::kInvalid, std::string("unknown shorthand flag: '") + arg[k] + "' in " + arg);
        if (flag->is_bool) {
          out.flags[flag->name].push_back("true");
          continue;
        }
        std::string value = arg.substr(k + 1);
        if (value.starts_with('='))
          value = value.substr(1);
        else if (value.empty()) {
          if (i + 1 >= argv.size())
            return fail(Code::kInvalid, std::string("flag needs an argument: '") + arg[k] + "' in " + arg);
          value = argv[++i];
        }
        out.flags[flag->name].push_back(value);
        break;
      }
    } else {
      out.positional.push_back(arg);
      if (positionals == Positionals::kStopAtFirst) {
        out.positional.insert(out.positional.end(), argv.begin() + static_cast<long>(i) + 1, argv.end());
        break;
      }
    }
  }
  return out;
}

}  // namespace panal
