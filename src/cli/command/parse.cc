#include "cli/command/parse.h"

#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "base/time.h"
#include "cli/command/suggest.h"

namespace panal::cli {

namespace {

std::string in_quotes(std::string_view text) { return "\"" + std::string(text) + "\""; }

std::string number_complaint(std::string_view value, bool counts) {
  const std::string call = counts ? "strconv.ParseUint: parsing " : "strconv.ParseInt: parsing ";
  const bool digits = value.find_first_not_of("0123456789", value.starts_with('-') ? 1 : 0) == value.npos;
  const bool is_number = digits && value != "-" && !value.empty() && !(counts && value[0] == '-');
  if (is_number && parse_int(value)) return "";
  return call + in_quotes(value) + (is_number ? ": value out of range" : ": invalid syntax");
}

std::string duration_complaint(const std::string& value) {
  if (value == "0" || parse_duration(value)) return "";
  if (value.find_first_not_of("0123456789.-+") == value.npos && !value.empty())
    return "time: missing unit in duration " + in_quotes(value);
  return "time: invalid duration " + in_quotes(value);
}

std::string filter_complaint(const std::string& value) {
  return value.empty() || value.contains('=') ? "" : "bad format of filter (expected name=value)";
}

std::string ratio_complaint(const std::string& value) {
  char* end = nullptr;
  const double ratio = std::strtod(value.c_str(), &end);
  const bool whole = !value.empty() && *end == '\0' && std::isfinite(ratio);
  return whole ? "" : "strconv.ParseFloat: parsing " + in_quotes(value) + ": invalid syntax";
}

std::string cpus_complaint(const std::string& value) {
  if (parse_cpus(value)) return "";
  const bool is_number = !value.empty() && value.find_first_not_of("0123456789.") == value.npos;
  return is_number ? "value is too precise" : "failed to parse " + value + " as a rational number";
}

/// What is wrong with a value; empty: nothing.
std::string complaint(const Flag& flag, const std::string& value) {
  switch (flag.kind) {
    case Kind::kSwitch:
      return parse_bool(value) ? "" : "strconv.ParseBool: parsing " + in_quotes(value) + ": invalid syntax";
    case Kind::kInteger:
    case Kind::kCount:
      return number_complaint(value, flag.kind == Kind::kCount);
    case Kind::kDuration:
      return duration_complaint(value);
    case Kind::kBytes:
      return value == "-1" || parse_bytes(value) ? "" : "invalid size: '" + value + "'";
    case Kind::kCpus:
      return cpus_complaint(value);
    case Kind::kRatio:
      return ratio_complaint(value);
    case Kind::kFilter:
      return filter_complaint(value);
    default:
      return "";
  }
}

class Line {
 public:
  Line(std::span<const std::string> words, std::span<const Flags> tables, std::string& notes)
      : words_(words), tables_(tables), notes_(notes) {}

  Result<Args> read(bool stops) {
    out_.set_defaults(tables_);
    for (; at_ < words_.size(); ++at_) {
      const std::string& word = words_[at_];
      if (word == "--") {
        ++at_;
        return rest();
      }
      if (word.starts_with("--")) {
        TRYV(long_flag(word));
      } else if (word.size() > 1 && word[0] == '-') {
        TRYV(letters(word));
      } else if (stops) {
        return rest();
      } else {
        out_.words.push_back(word);
      }
    }
    return std::move(out_);
  }

 private:
  Args rest() {
    out_.words.insert(out_.words.end(), words_.begin() + static_cast<long>(at_), words_.end());
    return std::move(out_);
  }

  const Flag* find(const auto& is_it) const {
    for (const Flags& table : tables_)
      if (const auto found = std::ranges::find_if(table, is_it); found != table.end()) return &*found;
    return nullptr;
  }

  Result<> long_flag(const std::string& word) {
    const size_t equals = word.find('=');
    const std::string name = word.substr(2, equals == word.npos ? equals : equals - 2);
    if (name.empty() || name[0] == '-') return fail(Code::kInvalid, "bad flag syntax: " + word);
    const Flag* flag = find([&](const Flag& f) { return f.name == name; });
    if (!flag) return unknown(name);
    if (equals != word.npos) return take(*flag, word.substr(equals + 1));
    if (flag->kind == Kind::kSwitch) return take(*flag, "true");
    if (at_ + 1 == words_.size()) return fail(Code::kInvalid, "flag needs an argument: --" + name);
    return take(*flag, words_[++at_]);
  }

  std::unexpected<Error> unknown(const std::string& name) const {
    std::vector<std::string> known;
    for (const Flags& table : tables_)
      for (const Flag& flag : table) known.emplace_back(flag.name);
    const std::string near = nearest(name, known);
    return fail(Code::kInvalid,
                "unknown flag: --" + name + (near.empty() ? "" : "\nDid you mean --" + near + "?"));
  }

  // Switches may stand together; the first letter that wants a value takes the rest.
  Result<> letters(const std::string& word) {
    for (size_t i = 1; i < word.size(); ++i) {
      const char letter = word[i];
      const Flag* flag = find([&](const Flag& f) { return f.letter == letter; });
      if (!flag)
        return fail(Code::kInvalid,
                    "unknown shorthand flag: '" + std::string(1, letter) + "' in -" + word.substr(i));
      if (i + 1 < word.size() && word[i + 1] == '=') return take(*flag, word.substr(i + 2));
      if (flag->kind != Kind::kSwitch) {
        if (i + 1 < word.size()) return take(*flag, word.substr(i + 1));
        if (at_ + 1 < words_.size()) return take(*flag, words_[++at_]);
        return fail(Code::kInvalid,
                    "flag needs an argument: '" + std::string(1, letter) + "' in -" + word.substr(i));
      }
      TRYV(take(*flag, "true"));
    }
    return {};
  }

  Result<> take(const Flag& flag, std::string value) {
    if (const std::string wrong = complaint(flag, value); !wrong.empty()) {
      const std::string name =
          (flag.letter ? "-" + std::string(1, flag.letter) + ", --" : "--") + std::string(flag.name);
      return fail(Code::kInvalid,
                  "invalid argument " + in_quotes(value) + " for " + in_quotes(name) + " flag: " + wrong);
    }
    if (flag.kind == Kind::kSwitch) value = *parse_bool(value) ? "true" : "false";
    if (flag.replaced_by.empty()) {
      out_.add(flag, std::move(value));
      return {};
    }
    if (!flag.help.empty())  // without help it is only another word for the same
      notes_ += "Flag --" + std::string(flag.name) + " has been deprecated, use --" +
                std::string(flag.replaced_by) + " instead\n";
    const Flag* now = find([&](const Flag& f) { return f.name == flag.replaced_by; });
    out_.add(now ? *now : flag, std::move(value));
    return {};
  }

  std::span<const std::string> words_;
  std::span<const Flags> tables_;
  std::string& notes_;
  size_t at_ = 0;
  Args out_;
};

}  // namespace

std::string Args::get(std::string_view name) const {
  if (const auto found = values_.find(name); found != values_.end()) return found->second.back();
  const auto fallback = defaults_.find(name);
  return fallback == defaults_.end() ? "" : fallback->second;
}

const std::vector<std::string>& Args::all(std::string_view name) const {
  static const std::vector<std::string> kNone;
  const auto found = values_.find(name);
  return found == values_.end() ? kNone : found->second;
}

int64_t Args::number(std::string_view name) const { return parse_int(get(name)).value_or(0); }

void Args::add(const Flag& flag, std::string value) {
  auto& values = values_[std::string(flag.name)];
  if (flag.kind == Kind::kWords) {
    for (auto& part : split(value, ',')) values.push_back(std::move(part));
  } else {
    values.push_back(std::move(value));
  }
}

void Args::set_defaults(std::span<const Flags> tables) {
  for (const Flags& table : tables)
    for (const Flag& flag : table)
      if (!flag.fallback.empty()) defaults_.emplace(flag.name, flag.fallback);
}

Result<Args> parse_line(std::span<const std::string> words, std::span<const Flags> tables, bool stops,
                        std::string& notes) {
  return Line(words, tables, notes).read(stops);
}

std::string wrong_count(const Command& command, size_t given) {
  const auto [least, most] = argument_count(command);
  if (given >= least && given <= most) return "";
  const auto arguments = [](size_t n) { return std::to_string(n) + (n == 1 ? " argument" : " arguments"); };
  if (most == 0) return "accepts no arguments";
  if (least == most) return "requires " + arguments(least);
  if (most == std::string::npos) return "requires at least " + arguments(least);
  if (least == 0) return "requires at most " + arguments(most);
  return "requires at least " + std::to_string(least) + " and at most " + arguments(most);
}

}  // namespace panal::cli
