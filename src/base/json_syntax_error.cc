#include "base/json_syntax_error.h"

namespace panal {
namespace {

constexpr int kMaxDepth = 64;

// Each scan function consumes one construct, and returns false to stop the scan.
class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : text_(text) {}
  std::string first_error() {
    scan_value(0);
    return error_;
  }
  size_t first_error_offset() {
    if (scan_value(0)) skip_space();
    return position_;
  }

 private:
  // Records the first error, at the current position. Always returns false.
  bool reject(std::string_view context) {
    if (!error_.empty()) return false;
    if (position_ >= text_.size()) {
      error_ = "unexpected EOF";
      return false;
    }
    const unsigned char c = static_cast<unsigned char>(text_[position_]);
    std::string escaped(1, text_[position_]);
    if (c == '\'' || c == '\\') escaped.insert(0, "\\");
    if (c == '\n') escaped = "\\n";
    if (c == '\t') escaped = "\\t";
    if (c == '\r') escaped = "\\r";
    if (escaped.size() == 1 && (c < 0x20 || c == 0x7f)) {
      static constexpr char kHex[] = "0123456789abcdef";
      escaped = std::string("\\x") + kHex[c >> 4] + kHex[c & 15];
    }
    // Go prints the byte as the code point with the same value, so encode that as UTF-8.
    if (c >= 0x80)
      escaped = c < 0xc0 ? std::string("\xc2") + text_[position_]
                         : std::string("\xc3") + static_cast<char>(c - 0x40);
    error_ = "invalid character '" + escaped + "' " + std::string(context);
    return false;
  }
  void skip_space() {
    while (position_ < text_.size() && std::string_view(" \t\r\n").contains(text_[position_])) ++position_;
  }
  char peek() const { return position_ < text_.size() ? text_[position_] : '\0'; }
  bool at_digit() const {
    return position_ < text_.size() && text_[position_] >= '0' && text_[position_] <= '9';
  }

  bool scan_value(int depth) {
    skip_space();
    if (depth > kMaxDepth) return false;
    switch (peek()) {
      case '{':
        return scan_object(depth);
      case '[':
        return scan_array(depth);
      case '"':
        return scan_string();
      case 't':
        return scan_literal("true");
      case 'f':
        return scan_literal("false");
      case 'n':
        return scan_literal("null");
      default:
        return peek() == '-' || at_digit() ? scan_number() : reject("looking for beginning of value");
    }
  }
  bool scan_literal(std::string_view keyword) {
    for (const char c : keyword) {
      if (peek() != c) return reject("in literal " + std::string(keyword) + " (expecting '" + c + "')");
      ++position_;
    }
    return true;
  }
  bool scan_digits(std::string_view context) {
    if (!at_digit()) return reject(context);
    while (at_digit()) ++position_;
    return true;
  }
  bool scan_number() {
    if (peek() == '-') ++position_;
    if (peek() == '0')
      ++position_;
    else if (!scan_digits("in numeric literal"))
      return false;
    if (peek() == '.') {
      ++position_;
      if (!scan_digits("after decimal point in numeric literal")) return false;
    }
    if (peek() == 'e' || peek() == 'E') {
      ++position_;
      if (peek() == '+' || peek() == '-') ++position_;
      return scan_digits("in exponent of numeric literal");
    }
    return true;
  }
  bool scan_string() {
    for (++position_; position_ < text_.size(); ++position_) {
      if (text_[position_] == '"') {
        ++position_;
        return true;
      }
      if (static_cast<unsigned char>(text_[position_]) < 0x20) return reject("in string literal");
      if (text_[position_] != '\\') continue;
      ++position_;
      if (peek() != 'u') {
        if (position_ >= text_.size() || !std::string_view("\"\\/bfnrt").contains(text_[position_]))
          return reject("in string escape code");
        continue;
      }
      for (int i = 0; i < 4; ++i) {
        ++position_;
        if (position_ >= text_.size() ||
            !std::string_view("0123456789abcdefABCDEF").contains(text_[position_]))
          return reject("in \\u hexadecimal character escape");
      }
    }
    // The text has ended inside the string, which reject() reports as an unexpected EOF.
    return reject("");
  }
  // Consumes the opening bracket. If the closing bracket follows, consumes it and returns true.
  bool consume_if_empty(char end) {
    ++position_;
    skip_space();
    if (peek() != end) return false;
    ++position_;
    return true;
  }
  bool scan_object(int depth) {
    if (consume_if_empty('}')) return true;
    for (;;) {
      skip_space();
      if (peek() != '"') return reject("looking for beginning of object key string");
      if (!scan_string()) return false;
      skip_space();
      if (peek() != ':') return reject("after object key");
      ++position_;
      if (!scan_value(depth + 1)) return false;
      if (!consume_separator('}', "after object key:value pair")) return closed_;
    }
  }
  bool scan_array(int depth) {
    if (consume_if_empty(']')) return true;
    for (;;) {
      if (!scan_value(depth + 1)) return false;
      if (!consume_separator(']', "after array element")) return closed_;
    }
  }
  // Consumes a comma or the closing bracket `end`, and returns true for a comma. Otherwise, `closed_`
  // distinguishes a closing bracket from an error.
  bool consume_separator(char end, std::string_view context) {
    skip_space();
    closed_ = peek() == end;
    if (peek() != ',' && !closed_) return reject(context);
    ++position_;
    return !closed_;
  }

  std::string_view text_;
  size_t position_ = 0;
  bool closed_ = false;
  std::string error_;
};

}  // namespace

std::string json_syntax_error(std::string_view text) { return JsonScanner(text).first_error(); }

size_t json_syntax_error_offset(std::string_view text) { return JsonScanner(text).first_error_offset(); }

}  // namespace panal
