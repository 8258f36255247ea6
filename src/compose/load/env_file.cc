#include "compose/load/env_file.h"

#include <algorithm>
#include <unordered_map>

#include "base/text.h"
#include "base/text_encoding.h"

namespace panal::compose {
namespace {

constexpr size_t kMaxTotalBytes = 32 << 20;  // all values of one file, after interpolation

// Fails unless the entry on line `number` is valid UTF-8. Comments may have any encoding, but names and
// values are sent to the daemon as JSON.
Result<> check_encoding(const EnvEntry& entry, int number) {
  if (locate_invalid_utf8(entry.name).empty() && locate_invalid_utf8(entry.value).empty()) return {};
  return fail(Code::kInvalid, "line " + std::to_string(number) + ": the variable " + to_utf8(entry.name) +
                                  " is not valid UTF-8: save the file as UTF-8");
}

// Returns whether `text` starts with `length` octal digits.
bool is_octal(std::string_view text, size_t length) {
  return text.size() >= length &&
         text.substr(0, length).find_first_not_of("01234567") == std::string_view::npos;
}

bool is_blank_char(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f'; }
bool is_name_char(unsigned char c) {
  return isalnum(c) || std::string_view("_.-[]").contains(static_cast<char>(c)) || c >= 0x80;
}

std::string_view skip_blanks(std::string_view text) {
  while (!text.empty() && is_blank_char(text.front())) text.remove_prefix(1);
  return text;
}

// Resolves the escape sequences in a double-quoted value. `\$` becomes `$$`, which interpolation turns into a
// literal dollar sign.
std::string unescape(std::string_view text) {
  std::string out;
  for (size_t pos = 0; pos < text.size(); ++pos) {
    const std::string_view rest = text.substr(pos + 1);
    if (text[pos] != '\\' || rest.empty()) {
      out += text[pos];
      continue;
    }
    static constexpr std::string_view kLetters = "abfntrv\"\\";
    static constexpr std::string_view kEscapedChars = "\a\b\f\n\t\r\v\"\\";
    if (const size_t letter = kLetters.find(rest[0]); letter != std::string_view::npos) {
      out += kEscapedChars[letter];
      ++pos;
    } else if (rest[0] == '$') {
      out += "$$";
      ++pos;
    } else if (rest[0] == '0' && is_octal(rest, 3)) {
      // An octal escape is \0 and two digits, or three digits if the value fits in a byte.
      const size_t length = is_octal(rest, 4) && rest[1] < '4' ? 4 : 3;
      append_utf8(out, static_cast<uint32_t>(std::stoi(std::string(rest.substr(0, length)), nullptr, 8)));
      pos += length;
    } else {
      out += '\\';
    }
  }
  return out;
}

class EnvFileParser {
 public:
  EnvFileParser(std::string_view text, const VariableLookup& outer, const Variables& earlier)
      : text_(text), outer_(outer), earlier_(earlier) {
    lookup_.value = [this](const std::string& name) { return find_variable(name); };
    lookup_.on_missing = outer.on_missing;
  }

  Result<std::vector<EnvEntry>> parse() {
    while (!text_.empty()) {
      const std::string_view before = text_;
      TRYV(parse_line());
      line_number_ +=
          static_cast<int>(std::ranges::count(before.substr(0, before.size() - text_.size()), '\n'));
    }
    return std::move(entries_);
  }

 private:
  std::unexpected<Error> invalid(const std::string& reason) const {
    return fail(Code::kInvalid, "line " + std::to_string(line_number_) + ": " + reason);
  }

  std::optional<std::string> find_variable(const std::string& name) const {
    if (auto value = outer_.value(name)) return value;
    const auto position = positions_.find(name);
    if (position != positions_.end()) return entries_[position->second].value;
    const auto value = earlier_.find(name);
    return value == earlier_.end() ? std::nullopt : std::optional(value->second);
  }

  Result<> add(EnvEntry entry) {
    TRYV(check_encoding(entry, line_number_));
    total_bytes_ += entry.value.size();
    if (total_bytes_ > kMaxTotalBytes) return invalid("variables expand the file to more than 32 MiB");
    positions_[entry.name] = entries_.size();
    entries_.push_back(std::move(entry));
    return {};
  }

  void skip_line() {
    const size_t end = text_.find('\n');
    text_.remove_prefix(end == std::string_view::npos ? text_.size() : end + 1);
  }

  // Consumes a blank line, a comment or one "[export] NAME[=VALUE]" entry. A colon may replace the "=".
  Result<> parse_line() {
    text_ = skip_blanks(text_);
    if (text_.empty() || text_[0] == '\n' || text_[0] == '#') {
      skip_line();
      return {};
    }
    if (text_.starts_with("export") && text_.size() > 6 && is_blank_char(text_[6]))
      text_ = skip_blanks(text_.substr(6));
    const size_t length = static_cast<size_t>(std::ranges::find_if_not(text_, is_name_char) - text_.begin());
    const std::string name(text_.substr(0, length));
    const std::string_view rest = skip_blanks(text_.substr(length));
    const bool is_bare_name = rest.empty() || rest[0] == '\n' || rest[0] == '#';
    if (name.empty() || (!is_bare_name && rest[0] != '=' && rest[0] != ':')) {
      const std::string_view full_line = trim(text_.substr(0, text_.find('\n')));
      return invalid("expected NAME=VALUE, but found \"" + std::string(full_line) + "\"");
    }
    if (is_bare_name) {
      if (auto value = find_variable(name)) TRYV(add({name, *value}));
      skip_line();
      return {};
    }
    text_ = skip_blanks(rest.substr(1));
    TRY(std::string value, this->parse_value());
    return add({name, std::move(value)});
  }

  Result<std::string> parse_value() {
    if (text_.starts_with('"') || text_.starts_with('\'')) return parse_quoted(text_[0]);
    const std::string_view line = text_.substr(0, text_.find('\n'));
    skip_line();
    // In an unquoted value, "#" starts a comment only after a space.
    return expand(trim(line.substr(0, line.find(" #"))));
  }

  // Consumes a quoted value, which may span lines, and the rest of its last line. Single quotes disable
  // interpolation and every escape except \'.
  Result<std::string> parse_quoted(char quote) {
    size_t end = 1;
    // A backslash skips the next character, so an escaped quote does not end the value.
    while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' ? 2 : 1;
    if (end >= text_.size()) return invalid(std::string("missing closing quote (") + quote + ")");
    const std::string_view content = text_.substr(1, end - 1);
    const std::string_view after = skip_blanks(text_.substr(end + 1, text_.find('\n', end) - end - 1));
    if (!after.empty() && after[0] != '#')
      return invalid("unexpected text after the closing quote: " + std::string(after));
    text_.remove_prefix(end + 1);
    skip_line();
    if (quote == '"') return expand(unescape(content));
    std::string out;
    for (size_t pos = 0; pos < content.size(); ++pos) {
      if (!content.substr(pos).starts_with("\\'")) out += content[pos];
    }
    return out;
  }

  Result<std::string> expand(std::string_view text) const {
    auto value = interpolate(text, lookup_);
    // kNotFound is a missing required variable, whose message is complete. For invalid syntax, the message is
    // only the offending text.
    if (value || value.error().code == Code::kNotFound) return value;
    if (value.error().code == Code::kTooLarge) return invalid(value.error().message);
    return invalid("invalid variable in " + value.error().message);
  }

  std::string_view text_;
  const VariableLookup& outer_;
  const Variables& earlier_;
  VariableLookup lookup_;
  int line_number_ = 1;
  std::vector<EnvEntry> entries_;
  std::unordered_map<std::string, size_t> positions_;  // index of the last entry with each name
  size_t total_bytes_ = 0;
};

}  // namespace

Result<std::vector<EnvEntry>> parse_env_file(std::string_view text, const VariableLookup& outer,
                                             const Variables& earlier) {
  return EnvFileParser(text, outer, earlier).parse();
}

Result<std::vector<EnvEntry>> parse_raw_env_file(std::string_view text, const VariableLookup& outer) {
  std::vector<EnvEntry> out;
  int number = 0;
  for (const std::string& full_line : split(text, '\n')) {
    ++number;
    std::string_view line = skip_blanks(full_line);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty() || line[0] == '#') continue;
    const size_t equals = line.find('=');
    const std::string name(line.substr(0, equals));
    if (name.empty() || std::ranges::any_of(name, is_blank_char))
      return fail(Code::kInvalid,
                  "line " + std::to_string(number) + ": variable '" + name + "' contains whitespaces");
    // The whole line stands in for the value, which has not been split off yet.
    TRYV(check_encoding({name, std::string(line)}, number));
    if (equals != std::string_view::npos)
      out.push_back({name, std::string(line.substr(equals + 1))});
    else if (auto value = outer.value(name))
      out.push_back({name, *value});
  }
  return out;
}

}  // namespace panal::compose
