#include "base/template/lexer.h"

#include <algorithm>

namespace panal {

namespace {

using Token = TemplateToken;

constexpr std::string_view kWhitespace = " \t\r\n";

bool is_digit(char c) { return c >= '0' && c <= '9'; }
// Underscores and all non-ASCII bytes count as letters in identifiers.
bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
}

// Converts offsets to columns. Offsets must not decrease, so that a long line is scanned only once.
class ColumnTracker {
 public:
  explicit ColumnTracker(std::string_view text) : text_(text) {}
  size_t column_at(size_t at) {
    const size_t line = text_.substr(scanned_, at - scanned_).rfind('\n');
    if (line != std::string_view::npos) line_start_ = scanned_ + line + 1;
    scanned_ = at;
    return at - line_start_;
  }

 private:
  std::string_view text_;
  size_t scanned_ = 0, line_start_ = 0;
};

// Reads the tokens of one action, from after its {{ through its }}.
class ActionLexer {
 public:
  ActionLexer(std::string_view text, size_t at, ColumnTracker& columns)
      : text_(text), position_(at), columns_(columns) {}

  Result<std::vector<Token>> read() {
    std::vector<Token> out;
    for (;;) {
      const size_t before = position_;
      position_ = std::min(text_.find_first_not_of(kWhitespace, position_), text_.size());
      if (consume_close_delimiter()) return out;
      if (position_ == text_.size()) return fail(Code::kInvalid, "unclosed action");
      TRY(Token token, next_token());
      token.is_adjacent = before == token_start_;
      token.column = columns_.column_at(token_start_);
      out.push_back(std::move(token));
    }
  }
  size_t end() const { return position_; }
  bool trims_right() const { return trims_right_; }

 private:
  char peek(size_t ahead = 0) const {
    return position_ + ahead < text_.size() ? text_[position_ + ahead] : '\0';
  }

  // Consumes "}}" or " -}}" and returns true. The second form trims the whitespace that follows it.
  bool consume_close_delimiter() {
    const std::string_view rest = text_.substr(position_);
    trims_right_ = rest.starts_with("-}}") && position_ > 0 && kWhitespace.contains(text_[position_ - 1]);
    if (!trims_right_ && !rest.starts_with("}}")) return false;
    position_ += trims_right_ ? 3 : 2;
    return true;
  }

  Result<Token> next_token() {
    token_start_ = position_;
    const char c = peek();
    if (c == '"') return lex_quoted('"');
    if (c == '\'') return lex_character();
    if (c == '`') return lex_raw_string();
    if (is_digit(c) || ((c == '-' || c == '+') && is_digit(peek(1)))) return lex_number();
    if (c == '.' && !is_letter(peek(1))) return lex_punctuation(Token::kDot, 1);
    if (c == '.' || c == '$' || is_letter(c)) return lex_identifier();
    if (c == '(') return lex_punctuation(Token::kLeftParen, 1);
    if (c == ')') return lex_punctuation(Token::kRightParen, 1);
    if (c == '|') return lex_punctuation(Token::kPipe, 1);
    if (c == ',') return lex_punctuation(Token::kComma, 1);
    if (c == '=') return lex_punctuation(Token::kAssign, 1);
    if (c == ':' && peek(1) == '=') return lex_punctuation(Token::kDeclare, 2);
    return fail(Code::kInvalid, "unexpected \"" + std::string(1, c) + "\" in command");
  }

  Token lex_punctuation(Token::Kind kind, size_t length) {
    position_ += length;
    return {kind, std::string(text_.substr(position_ - length, length)), {}, true};
  }

  // Reads a field (".Name"), a variable ("$name") or a plain identifier.
  Token lex_identifier() {
    const char first = peek();
    const size_t begin = position_++;
    while (is_letter(peek()) || is_digit(peek())) ++position_;
    const std::string text(text_.substr(begin, position_ - begin));
    if (first == '.') return {Token::kField, text.substr(1), {}, true};
    return {first == '$' ? Token::kVariable : Token::kIdentifier, text, {}, true};
  }

  Result<Token> lex_number() {
    const size_t begin = position_++;
    while (is_letter(peek()) || is_digit(peek()) || peek() == '.') ++position_;
    const std::string text(text_.substr(begin, position_ - begin));
    char* end = nullptr;
    // An "e" is an exponent, except in a hexadecimal number. An integer that overflows is parsed as a float
    // below.
    if (text.find_first_of(".eE") == std::string::npos || text.starts_with("0x")) {
      errno = 0;
      const int64_t integer = std::strtoll(text.c_str(), &end, 0);
      if (*end == '\0' && errno == 0) return Token{Token::kLiteral, text, Json(integer), true};
    }
    const double value = std::strtod(text.c_str(), &end);
    if (*end != '\0') return fail(Code::kInvalid, "bad number syntax: \"" + text + "\"");
    return Token{Token::kLiteral, text, Json(value), true};
  }

  Result<Token> lex_raw_string() {
    const size_t end = text_.find('`', position_ + 1);
    if (end == std::string_view::npos) return fail(Code::kInvalid, "unterminated raw quoted string");
    const std::string_view contents = text_.substr(position_ + 1, end - position_ - 1);
    position_ = end + 1;
    return Token{Token::kLiteral, std::string(contents), Json(contents), true};
  }

  // Reads the text between two `quote` characters, and decodes its escape sequences.
  Result<Token> lex_quoted(char quote) {
    std::string out;
    for (++position_; peek() != quote;) {
      if (position_ >= text_.size() || peek() == '\n')
        return fail(Code::kInvalid,
                    quote == '"' ? "unterminated quoted string" : "unterminated character constant");
      if (peek() != '\\') {
        out += text_[position_++];
        continue;
      }
      TRYV(lex_escape(out));
    }
    ++position_;
    return Token{Token::kLiteral, out, Json(std::string_view(out)), true};
  }

  // Reads a constant such as 'a'. As in Go, its value is the code point as an integer.
  Result<Token> lex_character() {
    TRY(Token token, lex_quoted('\''));
    const size_t length = utf8_length(token.text);
    if (length == 0 || length != token.text.size())
      return fail(Code::kInvalid, "malformed character constant");
    int64_t code = static_cast<uint8_t>(token.text[0]);
    // This decodes UTF-8: it removes the length bits of the first byte, and adds six bits from each later
    // one.
    if (length > 1) code &= 0x7f >> length;
    for (size_t i = 1; i < length; ++i) code = code << 6 | (token.text[i] & 0x3f);
    token.literal = code;
    return token;
  }

  // Decodes a backslash escape: one letter, or an octal or hexadecimal code of fixed length.
  Result<> lex_escape(std::string& out) {
    constexpr std::string_view kEscapeLetters = "abfnrtv\\'\"", kEscapeValues = "\a\b\f\n\r\t\v\\'\"";
    const char c = peek(1);
    if (const size_t index = kEscapeLetters.find(c); c != '\0' && index != std::string_view::npos) {
      out += kEscapeValues[index];
      position_ += 2;
      return {};
    }
    const bool octal = c >= '0' && c <= '7';
    const size_t digits = octal ? 3 : c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : 0;
    const std::string code(text_.substr(std::min(position_ + (octal ? 1 : 2), text_.size()), digits));
    char* end = nullptr;
    const unsigned long value = std::strtoul(code.c_str(), &end, octal ? 8 : 16);
    const bool is_complete =
        digits > 0 && code.size() == digits && *end == '\0' && code.find_first_of("+- \t") == code.npos;
    if (!is_complete || value > 0x10ffff) return fail(Code::kInvalid, "unknown escape sequence");
    position_ += (octal ? 1 : 2) + digits;
    // As in Go, octal and \x escapes are single bytes, while \u and \U escapes are code points.
    if (octal || c == 'x')
      out += static_cast<char>(value);
    else
      append_utf8(out, static_cast<uint32_t>(value));
    return {};
  }

  std::string_view text_;
  size_t position_, token_start_ = 0;
  ColumnTracker& columns_;
  bool trims_right_ = false;
};

// Returns the offset after a {{/* ... */}} comment that starts at `at`. It sets `trims_right` if the comment
// ends with " -}}".
Result<size_t> skip_comment(std::string_view text, size_t at, bool& trims_right) {
  const size_t end = text.find("*/", at);
  if (end == std::string_view::npos) return fail(Code::kInvalid, "unclosed comment");
  const std::string_view rest = text.substr(end + 2);
  if (rest.starts_with("}}")) return end + 4;
  // The only other valid ending is "*/ -}}", which trims the whitespace after the comment.
  trims_right = rest.size() > 3 && kWhitespace.contains(rest[0]) && rest.substr(1, 3) == "-}}";
  if (!trims_right) return fail(Code::kInvalid, "comment ends before closing delimiter");
  return end + 6;
}

}  // namespace

Result<std::vector<TemplateSegment>> tokenize_template(std::string_view text) {
  std::vector<TemplateSegment> out;
  ColumnTracker columns(text);
  size_t at = 0, line = 1;
  bool trims_right = false;  // The previous action ended with "-}}".
  for (;;) {
    if (trims_right) {
      const size_t text_start = std::min(text.find_first_not_of(kWhitespace, at), text.size());
      line += static_cast<size_t>(std::ranges::count(text.substr(at, text_start - at), '\n'));
      at = text_start;
    }
    const size_t open = text.find("{{", at);
    std::string_view literal_text = text.substr(at, open == std::string_view::npos ? open : open - at);
    const size_t lines = static_cast<size_t>(std::ranges::count(literal_text, '\n'));
    size_t action_start = open + 2;
    // "{{- " trims the whitespace before the action. Without the space, the dash starts a negative number.
    if (open != std::string_view::npos && text.substr(action_start, 1) == "-" &&
        action_start + 1 < text.size() && kWhitespace.contains(text[action_start + 1])) {
      literal_text = literal_text.substr(0, literal_text.find_last_not_of(kWhitespace) + 1);
      action_start += 2;
    }
    if (!literal_text.empty()) out.push_back({false, std::string(literal_text), {}, line});
    if (open == std::string_view::npos) return out;
    line += lines;
    const auto error_at_line = [&line](Error e) {
      return fail(e.code, std::to_string(line) + ": " + e.message);
    };
    trims_right = false;
    if (text.substr(action_start).starts_with("/*")) {
      const auto end = skip_comment(text, action_start, trims_right);
      if (!end) return error_at_line(end.error());
      at = *end;
    } else {
      ActionLexer lexer(text, action_start, columns);
      auto tokens = lexer.read();
      if (!tokens) return error_at_line(tokens.error());
      out.push_back({true, "", std::move(*tokens), line});
      at = lexer.end();
      trims_right = lexer.trims_right();
    }
    line += static_cast<size_t>(std::ranges::count(text.substr(open, at - open), '\n'));
  }
}

}  // namespace panal
