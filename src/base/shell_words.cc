#include "base/shell_words.h"

#include <algorithm>
#include <cctype>

namespace panal {
namespace {

class CommandSplitter {
 public:
  CommandSplitter(std::string_view text, ShellSyntax syntax) : text_(text), syntax_(syntax) {}

  std::optional<std::vector<std::string>> split() {
    for (; pos_ < text_.size(); ++pos_) {
      const char c = text_[pos_];
      if (is_separator(c)) {
        end_word();
      } else if (syntax_ == ShellSyntax::kStack && c == '#' && !has_word_) {
        pos_ = std::min(text_.find('\n', pos_), text_.size());
      } else if (syntax_ == ShellSyntax::kCompose && std::string_view(";&|<>").contains(c)) {
        // A word that starts with a digit and directly precedes ">" is taken for a file descriptor, as in
        // "2>", and is dropped.
        if (c == '>' && !word_.empty() && isdigit(static_cast<unsigned char>(word_[0]))) has_word_ = false;
        break;
      } else if (!consume(c)) {
        return std::nullopt;
      }
    }
    end_word();
    return std::move(words_);
  }

 private:
  bool is_separator(char c) const {
    return c == ' ' || c == '\t' || c == '\n' || (c == '\r' && syntax_ != ShellSyntax::kFlag);
  }

  void end_word() {
    if (has_word_) words_.push_back(word_);
    word_.clear();
    has_word_ = false;
  }

  // Consumes one character or one quoted section. Returns false if the section is not terminated.
  bool consume(char c) {
    has_word_ = true;
    if (c == '\\') {
      const bool is_last = pos_ + 1 == text_.size();
      word_ += is_last ? c : text_[++pos_];
      return !is_last || syntax_ == ShellSyntax::kFlag;
    }
    if (c == '\'' || c == '"') return consume_quoted(c);
    if (syntax_ == ShellSyntax::kCompose) {
      if (c == '`') return consume_verbatim('`');
      if (c == '(' && word_.ends_with('$')) return consume_verbatim(')');
      if (c == '(' || c == ')') return false;
    }
    word_ += c;
    return true;
  }

  // Appends the text up to the closing quote. A backslash escapes a character only in double quotes.
  bool consume_quoted(char quote) {
    for (++pos_; pos_ < text_.size(); ++pos_) {
      if (text_[pos_] == quote) return true;
      if (text_[pos_] == '\\' && quote == '"') ++pos_;
      if (pos_ == text_.size()) return false;
      word_ += text_[pos_];
    }
    return false;
  }

  // Copies `x` or $(x) into the current word, including the delimiters.
  bool consume_verbatim(char end) {
    const size_t stop = text_.find(end, pos_ + 1);
    if (stop == std::string_view::npos) return false;
    word_ += text_.substr(pos_, stop + 1 - pos_);
    pos_ = stop;
    return true;
  }

  std::string_view text_;
  ShellSyntax syntax_;
  size_t pos_ = 0;
  std::vector<std::string> words_;
  std::string word_;
  bool has_word_ = false;
};

}  // namespace

std::optional<std::vector<std::string>> split_shell_words(std::string_view text, ShellSyntax syntax) {
  return CommandSplitter(text, syntax).split();
}

std::string shell_quote(std::string_view text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) || std::string_view("-_./:=@%+,").contains(static_cast<char>(c));
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

}  // namespace panal
