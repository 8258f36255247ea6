#include "base/template/lexer.h"

#include <algorithm>

namespace panal {

namespace {

using Token = TemplateToken;

constexpr std::string_view kBlanks = " \t\r\n";

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
}

/// Columns of offsets that only grow: so a long line is looked through once, not for each of its words.
class Columns {
 public:
  explicit Columns(std::string_view text) : text_(text) {}
  size_t of(size_t at) {
    const size_t line = text_.substr(seen_, at - seen_).rfind('\n');
    if (line != std::string_view::npos) line_ = seen_ + line + 1;
    seen_ = at;
    return at - line_;
  }

 private:
  std::string_view text_;
  size_t seen_ = 0, line_ = 0;
};

/// The words of one action, from behind its {{ to its }}.
class Words {
 public:
  Words(std::string_view text, size_t at, Columns& columns) : text_(text), at_(at), columns_(columns) {}

  Result<std::vector<Token>> read() {
    std::vector<Token> out;
    for (;;) {
      const size_t before = at_;
      at_ = std::min(text_.find_first_not_of(kBlanks, at_), text_.size());
      if (ends()) return out;
      if (at_ == text_.size()) return fail(Code::kInvalid, "unclosed action");
      TRY(Token token, next());
      token.joined = before == at_before_;
      token.column = columns_.of(at_before_);
      out.push_back(std::move(token));
    }
  }
  size_t end() const { return at_; }
  bool trims() const { return trims_; }

 private:
  char here(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }

  bool ends() {
    const std::string_view rest = text_.substr(at_);
    trims_ = rest.starts_with("-}}") && at_ > 0 && kBlanks.contains(text_[at_ - 1]);
    if (!trims_ && !rest.starts_with("}}")) return false;
    at_ += trims_ ? 3 : 2;
    return true;
  }

  Result<Token> next() {
    at_before_ = at_;
    const char c = here();
    if (c == '"') return quoted('"');
    if (c == '\'') return character();
    if (c == '`') return raw();
    if (is_digit(c) || ((c == '-' || c == '+') && is_digit(here(1)))) return number();
    if (c == '.' && !is_letter(here(1))) return mark(Token::kDot, 1);
    if (c == '.' || c == '$' || is_letter(c)) return name();
    if (c == '(') return mark(Token::kOpen, 1);
    if (c == ')') return mark(Token::kClose, 1);
    if (c == '|') return mark(Token::kPipe, 1);
    if (c == ',') return mark(Token::kComma, 1);
    if (c == '=') return mark(Token::kAssign, 1);
    if (c == ':' && here(1) == '=') return mark(Token::kDeclare, 2);
    return fail(Code::kInvalid, "unexpected \"" + std::string(1, c) + "\" in command");
  }

  Token mark(Token::Kind kind, size_t length) {
    at_ += length;
    return {kind, std::string(text_.substr(at_ - length, length)), {}, true};
  }

  Token name() {
    const char first = here();
    const size_t begin = at_++;
    while (is_letter(here()) || is_digit(here())) ++at_;
    const std::string text(text_.substr(begin, at_ - begin));
    if (first == '.') return {Token::kField, text.substr(1), {}, true};
    return {first == '$' ? Token::kVariable : Token::kName, text, {}, true};
  }

  Result<Token> number() {
    const size_t begin = at_++;
    while (is_letter(here()) || is_digit(here()) || here() == '.') ++at_;
    const std::string text(text_.substr(begin, at_ - begin));
    char* end = nullptr;
    if (text.find_first_of(".eE") == std::string::npos || text.starts_with("0x")) {
      errno = 0;
      const int64_t whole = std::strtoll(text.c_str(), &end, 0);
      if (*end == '\0' && errno == 0) return Token{Token::kLiteral, text, Json(whole), true};
    }
    const double value = std::strtod(text.c_str(), &end);
    if (*end != '\0') return fail(Code::kInvalid, "bad number syntax: \"" + text + "\"");
    return Token{Token::kLiteral, text, Json(value), true};
  }

  Result<Token> raw() {
    const size_t end = text_.find('`', at_ + 1);
    if (end == std::string_view::npos) return fail(Code::kInvalid, "unterminated raw quoted string");
    const std::string_view inside = text_.substr(at_ + 1, end - at_ - 1);
    at_ = end + 1;
    return Token{Token::kLiteral, std::string(inside), Json(inside), true};
  }

  Result<Token> quoted(char quote) {
    std::string out;
    for (++at_; here() != quote;) {
      if (at_ >= text_.size() || here() == '\n')
        return fail(Code::kInvalid,
                    quote == '"' ? "unterminated quoted string" : "unterminated character constant");
      if (here() != '\\') {
        out += text_[at_++];
        continue;
      }
      TRYV(escape(out));
    }
    ++at_;
    return Token{Token::kLiteral, out, Json(std::string_view(out)), true};
  }

  Result<Token> character() {
    TRY(Token token, quoted('\''));
    const size_t length = utf8_length(token.text);
    if (length == 0 || length != token.text.size())
      return fail(Code::kInvalid, "malformed character constant");
    int64_t code = static_cast<uint8_t>(token.text[0]);
    if (length > 1) code &= 0x7f >> length;
    for (size_t i = 1; i < length; ++i) code = code << 6 | (token.text[i] & 0x3f);
    token.literal = code;
    return token;
  }

  // Behind a backslash: one sign, or a code of so many digits.
  Result<> escape(std::string& out) {
    constexpr std::string_view kSigns = "abfnrtv\\'\"", kMean = "\a\b\f\n\r\t\v\\'\"";
    const char c = here(1);
    if (const size_t known = kSigns.find(c); c != '\0' && known != std::string_view::npos) {
      out += kMean[known];
      at_ += 2;
      return {};
    }
    const bool octal = c >= '0' && c <= '7';
    const size_t digits = octal ? 3 : c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : 0;
    const std::string code(text_.substr(std::min(at_ + (octal ? 1 : 2), text_.size()), digits));
    char* end = nullptr;
    const unsigned long value = std::strtoul(code.c_str(), &end, octal ? 8 : 16);
    const bool whole =
        digits > 0 && code.size() == digits && *end == '\0' && code.find_first_of("+- \t") == code.npos;
    if (!whole || value > 0x10ffff) return fail(Code::kInvalid, "unknown escape sequence");
    at_ += (octal ? 1 : 2) + digits;
    if (octal || c == 'x')
      out += static_cast<char>(value);
    else
      append_utf8(out, static_cast<uint32_t>(value));
    return {};
  }

  std::string_view text_;
  size_t at_, at_before_ = 0;
  Columns& columns_;
  bool trims_ = false;
};

/// {{/* ... */}}: the offset behind it.
Result<size_t> skip_comment(std::string_view text, size_t at, bool& trims) {
  const size_t end = text.find("*/", at);
  if (end == std::string_view::npos) return fail(Code::kInvalid, "unclosed comment");
  const std::string_view rest = text.substr(end + 2);
  if (rest.starts_with("}}")) return end + 4;
  trims = rest.size() > 3 && kBlanks.contains(rest[0]) && rest.substr(1, 3) == "-}}";
  if (!trims) return fail(Code::kInvalid, "comment ends before closing delimiter");
  return end + 6;
}

}  // namespace

Result<std::vector<TemplatePiece>> cut_template(std::string_view text) {
  std::vector<TemplatePiece> out;
  Columns columns(text);
  size_t at = 0, line = 1;
  bool trims = false;  // the last action takes the blanks behind it
  for (;;) {
    if (trims) {
      const size_t word = std::min(text.find_first_not_of(kBlanks, at), text.size());
      line += static_cast<size_t>(std::ranges::count(text.substr(at, word - at), '\n'));
      at = word;
    }
    const size_t open = text.find("{{", at);
    std::string_view plain = text.substr(at, open == std::string_view::npos ? open : open - at);
    const size_t lines = static_cast<size_t>(std::ranges::count(plain, '\n'));
    size_t inside = open + 2;
    if (open != std::string_view::npos && text.substr(inside, 1) == "-" && inside + 1 < text.size() &&
        kBlanks.contains(text[inside + 1])) {
      plain = plain.substr(0, plain.find_last_not_of(kBlanks) + 1);
      inside += 2;
    }
    if (!plain.empty()) out.push_back({false, std::string(plain), {}, line});
    if (open == std::string_view::npos) return out;
    line += lines;
    const auto at_line = [&line](Error e) { return fail(e.code, std::to_string(line) + ": " + e.message); };
    trims = false;
    if (text.substr(inside).starts_with("/*")) {
      const auto end = skip_comment(text, inside, trims);
      if (!end) return at_line(end.error());
      at = *end;
    } else {
      Words words(text, inside, columns);
      auto tokens = words.read();
      if (!tokens) return at_line(tokens.error());
      out.push_back({true, "", std::move(*tokens), line});
      at = words.end();
      trims = words.trims();
    }
    line += static_cast<size_t>(std::ranges::count(text.substr(open, at - open), '\n'));
  }
}

}  // namespace panal
