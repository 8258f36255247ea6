#include "compose/load/env_file.h"

#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "base/text_encoding.h"

namespace panal::compose {
namespace {

constexpr size_t kMaxTotalBytes = 32 << 20;  // of all values of a file, after expansion

// Comments may have any encoding, but names and values are sent to the engine as JSON.
Result<> check_encoding(const EnvLine& line, int number) {
  if (foreign_byte(line.name).empty() && foreign_byte(line.value).empty()) return {};
  return fail(Code::kInvalid, "line " + std::to_string(number) + ": the variable " + to_utf8(line.name) +
                                  " is not valid UTF-8: save the file as UTF-8");
}

bool is_octal(std::string_view text, size_t length) {
  return text.size() >= length &&
         text.substr(0, length).find_first_not_of("01234567") == std::string_view::npos;
}

bool is_blank_char(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f'; }
bool is_name_char(unsigned char c) {
  return isalnum(c) || std::string_view("_.-[]").contains(c) || c >= 0x80;
}

std::string_view without_blanks(std::string_view text) {
  while (!text.empty() && is_blank_char(text.front())) text.remove_prefix(1);
  return text;
}

/// What stands between double quotes, with its escapes read. `\$` becomes `$$`, which variables leave alone.
std::string unescape(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at + 1);
    if (text[at] != '\\' || rest.empty()) {
      out += text[at];
      continue;
    }
    static constexpr std::string_view kLetters = "abfntrv\"\\";
    static constexpr std::string_view kMeant = "\a\b\f\n\t\r\v\"\\";
    if (const size_t letter = kLetters.find(rest[0]); letter != std::string_view::npos) {
      out += kMeant[letter];
      ++at;
    } else if (rest[0] == '$') {
      out += "$$";
      ++at;
    } else if (rest[0] == '0' && is_octal(rest, 3)) {
      const size_t length = is_octal(rest, 4) && rest[1] < '4' ? 4 : 3;
      append_utf8(out, static_cast<uint32_t>(std::stoi(std::string(rest.substr(0, length)), nullptr, 8)));
      at += length;
    } else {
      out += '\\';
    }
  }
  return out;
}

class Reader {
 public:
  Reader(std::string_view text, const Lookup& outside, const Variables& earlier)
      : text_(text), outside_(outside), earlier_(earlier) {
    inside_.value = [this](const std::string& name) { return known(name); };
    inside_.missing = outside.missing;
  }

  Result<std::vector<EnvLine>> lines() {
    while (!text_.empty()) {
      const std::string_view before = text_;
      TRYV(line());
      number_ += static_cast<int>(std::ranges::count(before.substr(0, before.size() - text_.size()), '\n'));
    }
    return std::move(out_);
  }

 private:
  std::unexpected<Error> bad(const std::string& why) const {
    return fail(Code::kInvalid, "line " + std::to_string(number_) + ": " + why);
  }

  std::optional<std::string> known(const std::string& name) const {
    if (auto value = outside_.value(name)) return value;
    const auto position = positions_.find(name);
    if (position != positions_.end()) return out_[position->second].value;
    const auto value = earlier_.find(name);
    return value == earlier_.end() ? std::nullopt : std::optional(value->second);
  }

  Result<> add(EnvLine line) {
    TRYV(check_encoding(line, number_));
    total_bytes_ += line.value.size();
    if (total_bytes_ > kMaxTotalBytes) return bad("variables expand the file to more than 32 MiB");
    positions_[line.name] = out_.size();
    out_.push_back(std::move(line));
    return {};
  }

  void to_next_line() {
    const size_t end = text_.find('\n');
    text_.remove_prefix(end == std::string_view::npos ? text_.size() : end + 1);
  }

  Result<> line() {
    text_ = without_blanks(text_);
    if (text_.empty() || text_[0] == '\n' || text_[0] == '#') {
      to_next_line();
      return {};
    }
    if (text_.starts_with("export") && text_.size() > 6 && is_blank_char(text_[6]))
      text_ = without_blanks(text_.substr(6));
    const size_t length = static_cast<size_t>(std::ranges::find_if_not(text_, is_name_char) - text_.begin());
    const std::string name(text_.substr(0, length));
    const std::string_view rest = without_blanks(text_.substr(length));
    const bool is_alone = rest.empty() || rest[0] == '\n' || rest[0] == '#';
    if (name.empty() || (!is_alone && rest[0] != '=' && rest[0] != ':')) {
      const std::string_view whole = trim(text_.substr(0, text_.find('\n')));
      return bad("expected NAME=VALUE, but found \"" + std::string(whole) + "\"");
    }
    if (is_alone) {
      if (auto value = known(name)) TRYV(add({name, *value}));
      to_next_line();
      return {};
    }
    text_ = without_blanks(rest.substr(1));
    TRY(std::string value, this->value());
    return add({name, std::move(value)});
  }

  Result<std::string> value() {
    if (text_.starts_with('"') || text_.starts_with('\'')) return quoted(text_[0]);
    const std::string_view line = text_.substr(0, text_.find('\n'));
    to_next_line();
    return expanded(trim(line.substr(0, line.find(" #"))));
  }

  Result<std::string> quoted(char quote) {
    size_t end = 1;
    while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' ? 2 : 1;
    if (end >= text_.size()) return bad(std::string("missing closing quote (") + quote + ")");
    const std::string_view inside = text_.substr(1, end - 1);
    const std::string_view after = without_blanks(text_.substr(end + 1, text_.find('\n', end) - end - 1));
    if (!after.empty() && after[0] != '#')
      return bad("unexpected text after the closing quote: " + std::string(after));
    text_.remove_prefix(end + 1);
    to_next_line();
    if (quote == '"') return expanded(unescape(inside));
    std::string out;
    for (size_t at = 0; at < inside.size(); ++at) {
      if (!inside.substr(at).starts_with("\\'")) out += inside[at];
    }
    return out;
  }

  Result<std::string> expanded(std::string_view text) const {
    auto value = with_variables(text, inside_);
    if (value || value.error().code == Code::kNotFound) return value;
    if (value.error().code == Code::kTooLarge) return bad(value.error().message);
    return bad("invalid variable in " + value.error().message);
  }

  std::string_view text_;
  const Lookup& outside_;
  const Variables& earlier_;
  Lookup inside_;
  int number_ = 1;
  std::vector<EnvLine> out_;
  std::unordered_map<std::string, size_t> positions_;  // of the last line with each name
  size_t total_bytes_ = 0;
};

}  // namespace

Result<std::vector<EnvLine>> env_lines(std::string_view text, const Lookup& outside,
                                       const Variables& earlier) {
  return Reader(text, outside, earlier).lines();
}

Result<std::vector<EnvLine>> raw_env_lines(std::string_view text, const Lookup& outside) {
  std::vector<EnvLine> out;
  int number = 0;
  for (const std::string& whole : split(text, '\n')) {
    ++number;
    std::string_view line = without_blanks(whole);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty() || line[0] == '#') continue;
    const size_t equals = line.find('=');
    const std::string name(line.substr(0, equals));
    if (name.empty() || std::ranges::any_of(name, is_blank_char))
      return fail(Code::kInvalid,
                  "line " + std::to_string(number) + ": variable '" + name + "' contains whitespaces");
    TRYV(check_encoding({name, std::string(line)}, number));
    if (equals != std::string_view::npos)
      out.push_back({name, std::string(line.substr(equals + 1))});
    else if (auto value = outside.value(name))
      out.push_back({name, *value});
  }
  return out;
}

}  // namespace panal::compose
