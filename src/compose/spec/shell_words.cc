// Splits the string form of `command` and `entrypoint` into arguments, by the rules of either dialect.
#include <algorithm>

#include "compose/spec/dialect.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

class CommandSplitter {
 public:
  CommandSplitter(std::string_view text, Dialect dialect) : text_(text), dialect_(dialect) {}

  Result<std::vector<std::string>> split() {
    for (; pos_ < text_.size(); ++pos_) {
      const char c = text_[pos_];
      if (std::string_view(" \t\r\n").contains(c)) {
        end_word();
      } else if (dialect_ == Dialect::kStack && c == '#' && !has_word_) {
        pos_ = std::min(text_.find('\n', pos_), text_.size());
      } else if (dialect_ == Dialect::kCompose && std::string_view(";&|<>").contains(c)) {
        // A digit before ">" is a file descriptor, not an argument.
        if (c == '>' && !word_.empty() && isdigit(static_cast<unsigned char>(word_[0]))) has_word_ = false;
        break;
      } else if (!consume(c)) {
        return fail(Code::kInvalid, "invalid command line string: " + std::string(text_));
      }
    }
    end_word();
    return std::move(words_);
  }

 private:
  void end_word() {
    if (has_word_) words_.push_back(word_);
    word_.clear();
    has_word_ = false;
  }

  // Consumes one character or one quoted section. Returns false if the section is not terminated.
  bool consume(char c) {
    has_word_ = true;
    if (c == '\\') {
      if (++pos_ == text_.size()) return false;
      word_ += text_[pos_];
      return true;
    }
    if (c == '\'' || c == '"') return consume_quoted(c);
    if (dialect_ == Dialect::kCompose) {
      if (c == '`') return consume_verbatim('`');
      if (c == '(' && word_.ends_with('$')) return consume_verbatim(')');
      if (c == '(' || c == ')') return false;
    }
    word_ += c;
    return true;
  }

  bool consume_quoted(char quote) {
    for (++pos_; pos_ < text_.size(); ++pos_) {
      if (text_[pos_] == quote) return true;
      if (text_[pos_] == '\\' && quote == '"' && ++pos_ == text_.size()) return false;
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
  Dialect dialect_;
  size_t pos_ = 0;
  std::vector<std::string> words_;
  std::string word_;
  bool has_word_ = false;
};

}  // namespace

Result<std::vector<std::string>> split_compose_command(std::string_view text) {
  return CommandSplitter(text, Dialect::kCompose).split();
}

Result<std::vector<std::string>> split_stack_command(std::string_view text) {
  return CommandSplitter(text, Dialect::kStack).split();
}

}  // namespace panal::compose
