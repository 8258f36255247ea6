#include "cli/command/parse.h"

#include <algorithm>
#include <cmath>

#include "base/go_number.h"
#include "base/suggest.h"
#include "base/text.h"
#include "base/time.h"
#include "cli/command/unsupported.h"

namespace panal::cli {

namespace {

template <class T>
const Flag* find_flag_by(std::span<const Flags> flag_sets, T Flag::* member, T value) {
  for (const Flags& flag_set : flag_sets)
    if (const auto found = std::ranges::find(flag_set, value, member); found != flag_set.end())
      return &*found;
  return nullptr;
}

std::string double_quoted(std::string_view text) { return "\"" + std::string(text) + "\""; }

// The check functions return an empty string for a valid value. Their messages, such as "strconv.ParseInt",
// are those that the Docker CLI passes on from Go's libraries.
std::string check_integer(std::string_view value, bool is_unsigned) {
  const std::string call = is_unsigned ? "strconv.ParseUint: parsing " : "strconv.ParseInt: parsing ";
  const bool is_negative = value.starts_with('-');
  if (parse_go_integer(value) && !(is_unsigned && is_negative)) return "";
  const bool digits = value.find_first_not_of("0123456789", is_negative ? 1 : 0) == value.npos;
  const bool is_number = digits && value != "-" && !value.empty() && !(is_unsigned && is_negative);
  return call + double_quoted(value) + (is_number ? ": value out of range" : ": invalid syntax");
}

std::string check_duration(const std::string& value) {
  if (value == "0" || parse_duration(value)) return "";
  if (value.find_first_not_of("0123456789.-+") == value.npos && !value.empty())
    return "time: missing unit in duration " + double_quoted(value);
  return "time: invalid duration " + double_quoted(value);
}

std::string check_filter(const std::string& value) {
  return value.empty() || value.contains('=') ? "" : "bad format of filter (expected name=value)";
}

// strtod() adds a few forms that Go lacks, such as a leading space.
std::optional<double> parse_float_flag(const std::string& value) {
  char* end = nullptr;
  const double number = std::strtod(value.c_str(), &end);
  return !value.empty() && *end == '\0' && std::isfinite(number) ? number : parse_go_float(value);
}

std::string check_float(const std::string& value) {
  if (parse_float_flag(value)) return "";
  return "strconv.ParseFloat: parsing " + double_quoted(value) + ": invalid syntax";
}

std::string check_cpus(const std::string& value) {
  if (parse_cpus(value)) return "";
  // A plain decimal number usually fails because it has more than nine decimals.
  const bool is_number = !value.empty() && value.find_first_not_of("0123456789.") == value.npos;
  return is_number ? "value is too precise" : "failed to parse " + value + " as a rational number";
}

// Returns the reason why the value is invalid for the flag, or an empty string.
std::string check_flag_value(const Flag& flag, const std::string& value) {
  switch (flag.type) {
    case FlagType::kBool:
      return parse_bool(value) ? ""
                               : "strconv.ParseBool: parsing " + double_quoted(value) + ": invalid syntax";
    case FlagType::kInt:
    case FlagType::kUint:
      return check_integer(value, flag.type == FlagType::kUint);
    case FlagType::kDuration:
      return check_duration(value);
    case FlagType::kBytes:
      // Flags such as --memory-swap take -1 for unlimited.
      return value == "-1" || parse_bytes(value) ? "" : "invalid size: '" + value + "'";
    case FlagType::kCpus:
      return check_cpus(value);
    case FlagType::kFloat:
      return check_float(value);
    case FlagType::kFilter:
      return check_filter(value);
    default:
      return "";
  }
}

class ArgParser {
 public:
  ArgParser(std::span<const std::string> argv, std::span<const Flags> flag_sets,
            std::string& deprecation_notices, std::string_view command_name)
      : argv_(argv),
        flag_sets_(flag_sets),
        deprecation_notices_(deprecation_notices),
        command_name_(command_name) {}

  Result<Args> parse(bool stop_at_positional) {
    args_.set_defaults(flag_sets_);
    for (; position_ < argv_.size(); ++position_) {
      const std::string& arg = argv_[position_];
      if (arg == "--") {
        ++position_;
        return finish_with_positionals();
      }
      if (arg.starts_with("--")) {
        TRYV(parse_long_flag(arg));
      } else if (arg.size() > 1 && arg[0] == '-') {
        TRYV(parse_shorthands(arg));
      } else if (stop_at_positional) {
        return finish_with_positionals();
      } else {
        args_.positional.push_back(arg);
      }
    }
    return std::move(args_);
  }

 private:
  // Ends the parsing: all arguments from the current one on are positional, even if they look like flags.
  Args finish_with_positionals() {
    args_.positional.insert(args_.positional.end(), argv_.begin() + static_cast<long>(position_),
                            argv_.end());
    return std::move(args_);
  }

  Result<> parse_long_flag(const std::string& arg) {
    const size_t equals = arg.find('=');
    const std::string name = arg.substr(2, equals == arg.npos ? equals : equals - 2);
    if (name.empty() || name[0] == '-') return fail(Code::kInvalid, "bad flag syntax: " + arg);
    const Flag* flag = find_flag(flag_sets_, name);
    if (!flag) return unknown_flag_error(name);
    if (equals != arg.npos) return set_flag(*flag, arg.substr(equals + 1));
    if (flag->type == FlagType::kBool) return set_flag(*flag, "true");
    if (position_ + 1 == argv_.size()) return fail(Code::kInvalid, "flag needs an argument: --" + name);
    return set_flag(*flag, argv_[++position_]);
  }

  std::unexpected<Error> unknown_flag_error(const std::string& name) const {
    if (const std::string_view reason = explain_unsupported_flag(command_name_, name); !reason.empty())
      return fail(Code::kInvalid, "--" + name + " is not supported: " + std::string(reason));
    std::vector<std::string> flag_names;
    for (const Flags& flag_set : flag_sets_)
      for (const Flag& flag : flag_set) flag_names.emplace_back(flag.name);
    const std::string suggestion = closest_command_word(name, flag_names);
    return fail(Code::kInvalid, "unknown flag: --" + name +
                                    (suggestion.empty() ? "" : "\nDid you mean --" + suggestion + "?"));
  }

  // Parses an argument such as "-it" or "-p80:80". Boolean shorthands can be combined. The first shorthand
  // that takes a value consumes the rest of the argument or, if nothing is left, the next argument.
  Result<> parse_shorthands(const std::string& arg) {
    for (size_t i = 1; i < arg.size(); ++i) {
      const char shorthand = arg[i];
      const Flag* flag = find_flag_by(flag_sets_, &Flag::shorthand, shorthand);
      if (!flag)
        return fail(Code::kInvalid,
                    "unknown shorthand flag: '" + std::string(1, shorthand) + "' in -" + arg.substr(i));
      if (i + 1 < arg.size() && arg[i + 1] == '=') return set_flag(*flag, arg.substr(i + 2));
      if (flag->type != FlagType::kBool) {
        if (i + 1 < arg.size()) return set_flag(*flag, arg.substr(i + 1));
        if (position_ + 1 < argv_.size()) return set_flag(*flag, argv_[++position_]);
        return fail(Code::kInvalid,
                    "flag needs an argument: '" + std::string(1, shorthand) + "' in -" + arg.substr(i));
      }
      TRYV(set_flag(*flag, "true"));
    }
    return {};
  }

  // Validates a value and stores its plain form. A value given under an old flag name is stored under the
  // current name.
  Result<> set_flag(const Flag& flag, std::string value) {
    if (const std::string value_error = check_flag_value(flag, value); !value_error.empty()) {
      const std::string name =
          (flag.shorthand ? "-" + std::string(1, flag.shorthand) + ", --" : "--") + std::string(flag.name);
      return invalid_flag_value(name, value, value_error);
    }
    if (flag.type == FlagType::kBool) value = *parse_bool(value) ? "true" : "false";
    if (flag.type == FlagType::kInt || flag.type == FlagType::kUint)
      value = std::to_string(*parse_go_integer(value));
    if (flag.type == FlagType::kFloat) value = format_go_number(*parse_float_flag(value));
    if (flag.replaced_by.empty()) {
      args_.add(flag, std::move(value));
      return {};
    }
    if (!flag.help.empty())  // An old name without help text is a silent alias.
      deprecation_notices_ += "Flag --" + std::string(flag.name) + " has been deprecated, use --" +
                              std::string(flag.replaced_by) + " instead\n";
    const Flag* replacement = find_flag(flag_sets_, flag.replaced_by);
    args_.add(replacement ? *replacement : flag, std::move(value));
    return {};
  }

  std::span<const std::string> argv_;
  std::span<const Flags> flag_sets_;
  std::string& deprecation_notices_;
  std::string_view command_name_;
  size_t position_ = 0;
  Args args_;
};

}  // namespace

std::string Args::get(std::string_view name) const {
  if (const auto found = values_.find(name); found != values_.end()) return found->second.back();
  const auto default_value = defaults_.find(name);
  return default_value == defaults_.end() ? "" : default_value->second;
}

const std::vector<std::string>& Args::get_list(std::string_view name) const {
  static const std::vector<std::string> kEmpty;
  const auto found = values_.find(name);
  return found == values_.end() ? kEmpty : found->second;
}

const Flag* find_flag(std::span<const Flags> flag_sets, std::string_view name) {
  return find_flag_by(flag_sets, &Flag::name, name);
}

int64_t Args::get_int(std::string_view name) const { return parse_int(get(name)).value_or(0); }

void Args::add(const Flag& flag, std::string value) {
  auto& values = values_[std::string(flag.name)];
  if (flag.type == FlagType::kCommaList) {
    for (auto& part : split(value, ',')) values.push_back(std::move(part));
  } else {
    values.push_back(std::move(value));
  }
}

void Args::set_defaults(std::span<const Flags> flag_sets) {
  for (const Flags& flag_set : flag_sets)
    for (const Flag& flag : flag_set)
      if (!flag.default_value.empty()) defaults_.emplace(flag.name, flag.default_value);
}

std::optional<int64_t> parse_cpus(std::string_view text) {
  // Up to this limit, a double holds every number of nano-CPUs exactly.
  constexpr int64_t kMaxCpus = 1'000'000;
  if (const size_t slash = text.find('/'); slash != text.npos) {
    const auto numerator = parse_go_integer(text.substr(0, slash));
    const auto denominator = parse_go_integer(text.substr(slash + 1));
    if (!numerator || !denominator || *denominator <= 0 || *numerator < -kMaxCpus || *numerator > kMaxCpus)
      return std::nullopt;
    if (*numerator * 1'000'000'000 % *denominator != 0) return std::nullopt;
    return *numerator * 1'000'000'000 / *denominator;
  }
  auto cpus = parse_go_float(text);
  if (!cpus) cpus = parse_go_integer(text);  // such as "0x2"
  if (!cpus || std::abs(*cpus) > kMaxCpus) return std::nullopt;
  const int64_t nano_cpus = std::llround(*cpus * 1e9);
  if (static_cast<double>(nano_cpus) / 1e9 != *cpus) return std::nullopt;
  return nano_cpus;
}

Result<Args> parse_args(std::span<const std::string> argv, std::span<const Flags> flag_sets,
                        bool stop_at_positional, std::string& deprecation_notices,
                        std::string_view command_name) {
  return ArgParser(argv, flag_sets, deprecation_notices, command_name).parse(stop_at_positional);
}

std::string check_argument_count(const Command& command, size_t count) {
  const auto [min, max] = argument_count(command);
  if (count >= min && count <= max) return "";
  const auto arguments = [](size_t n) { return std::to_string(n) + (n == 1 ? " argument" : " arguments"); };
  if (max == 0) return "accepts no arguments";
  if (min == max) return "requires " + arguments(min);
  if (max == std::string::npos) return "requires at least " + arguments(min);
  if (min == 0) return "requires at most " + arguments(max);
  return "requires at least " + std::to_string(min) + " and at most " + arguments(max);
}

}  // namespace panal::cli
