#include "dockerfile/expand.h"

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxExpandedBytes = 1 << 20;
static constexpr int kMaxNestingDepth = 32;

static bool is_name_char(char c, bool first) {
  return c == '_' || std::isalpha(static_cast<unsigned char>(c)) ||
         (!first && std::isdigit(static_cast<unsigned char>(c)));
}
static Error invalid(std::string message) { return {Code::kInvalid, std::move(message)}; }

// Matches the patterns of ${name#pattern} and ${name/pattern/text}: `*`, `?` and backslash escapes.
static bool matches_shell_pattern(std::string_view pattern, std::string_view text) {
  const auto is_star = [&](size_t p) { return pattern[p] == '*'; };
  // Returns how many pattern characters match text[t], or 0 if they do not match.
  const auto step = [&](size_t p, size_t t) -> size_t {
    if (pattern[p] == '\\') return p + 1 < pattern.size() && pattern[p + 1] == text[t] ? 2 : 0;
    return pattern[p] == '?' || pattern[p] == text[t];
  };
  return match_with_stars(pattern.size(), text.size(), is_star, step);
}

static std::string remove_matching_prefix(const std::string& value, const std::string& pattern,
                                          bool longest) {
  for (size_t k = 0; k <= value.size(); ++k) {
    const size_t length = longest ? value.size() - k : k;
    if (matches_shell_pattern(pattern, std::string_view(value).substr(0, length)))
      return value.substr(length);
  }
  return value;
}
static std::string remove_matching_suffix(const std::string& value, const std::string& pattern,
                                          bool longest) {
  for (size_t k = 0; k <= value.size(); ++k) {
    const size_t length = longest ? value.size() - k : k;
    if (matches_shell_pattern(pattern, std::string_view(value).substr(value.size() - length)))
      return value.substr(0, value.size() - length);
  }
  return value;
}
// Replaces the leftmost longest match, or every match if `all` is set.
static std::string replace_matches(const std::string& value, const std::string& pattern,
                                   const std::string& text, bool all) {
  std::string out;
  for (size_t i = 0; i < value.size();) {
    size_t length = value.size() - i;
    while (length > 0 && !matches_shell_pattern(pattern, std::string_view(value).substr(i, length))) --length;
    if (length == 0) {
      out += value[i++];
      continue;
    }
    out += text;
    i += length;
    if (!all) return out + value.substr(i);
  }
  return out;
}

namespace {

class Expander {
 public:
  Expander(std::string_view text, char escape, const Variables& variables, bool handle_quotes)
      : text_(text), escape_(escape), variables_(variables), handle_quotes_(handle_quotes) {}

  // The result is available as text and as words.
  Result<> run() {
    while (pos_ < text_.size() && text_[pos_] != '\0') {
      const char c = text_[pos_];
      if (handle_quotes_ && c == '\'') {
        TRYV(read_single_quoted());
      } else if (handle_quotes_ && c == '"') {
        TRYV(read_double_quoted());
      } else if (c == '$') {
        TRYV(read_variable(/*quoted=*/false));
      } else if (c == escape_) {
        if (++pos_ < text_.size()) append(text_[pos_++]);  // a trailing escape is dropped
      } else {
        append_or_split(c);
        ++pos_;
      }
      if (expanded_.size() > kMaxExpandedBytes)
        return fail(invalid("variable expansion produces a word longer than the limit of 1 MiB"));
    }
    return {};
  }
  std::string expanded_text() const { return expanded_; }
  std::vector<std::string> words() {
    end_word();
    return std::move(words_);
  }

 private:
  // These two add a character to the text and to the current word. append() takes it literally, whereas
  // append_or_split() ends the word at whitespace.
  void append(char c) {
    expanded_ += c;
    word_ += c;
    in_word_ = true;
  }
  void append_or_split(char c) {
    if (c != ' ' && c != '\t' && c != '\n') return append(c);
    expanded_ += c;
    end_word();
  }
  void end_word() {
    if (in_word_) words_.push_back(std::exchange(word_, {}));
    in_word_ = false;
  }
  Result<> read_single_quoted() {
    in_word_ = true;
    for (++pos_; pos_ < text_.size(); ++pos_) {
      if (text_[pos_] == '\'') {
        ++pos_;
        return {};
      }
      append(text_[pos_]);
    }
    return fail(invalid("unexpected end of statement while looking for matching single-quote"));
  }
  // Inside double quotes, the escape character protects only a quote, "$" and itself. Otherwise it is kept.
  Result<> read_double_quoted() {
    in_word_ = true;
    ++pos_;
    while (pos_ < text_.size()) {
      const char c = text_[pos_];
      if (c == '"') {
        ++pos_;
        return {};
      }
      if (c == '$') {
        TRYV(read_variable(/*quoted=*/true));
      } else if (c == escape_) {
        if (++pos_ >= text_.size()) break;
        if (text_[pos_] != '"' && text_[pos_] != '$' && text_[pos_] != escape_) append(c);
        append(text_[pos_++]);
      } else {
        append(c);
        ++pos_;
      }
    }
    return fail(invalid("unexpected end of statement while looking for matching double-quote"));
  }
  // Appends a variable's value. Outside double quotes, its whitespace separates words.
  void append_value(const std::string& text, bool quoted) {
    if (quoted) in_word_ = true;
    for (const char c : text) quoted ? append(c) : append_or_split(c);
  }
  // Consumes a variable name, a number or a special parameter of the shell. Returns "" if none follows.
  std::string read_name() {
    size_t end = pos_;
    const auto digit = [&] {
      return end < text_.size() && std::isdigit(static_cast<unsigned char>(text_[end]));
    };
    if (end < text_.size() && std::string_view("@*#?-$!").contains(text_[end]))
      ++end;  // a special parameter of the shell; never set
    else if (digit())
      while (digit()) ++end;
    else
      while (end < text_.size() && is_name_char(text_[end], end == pos_)) ++end;
    std::string out(text_.substr(pos_, end - pos_));
    pos_ = end;
    return out;
  }
  // Expands $name or ${...}, starting at the "$". A "$" without a name is literal. `quoted` keeps the value
  // in one word.
  Result<> read_variable(bool quoted) {
    ++pos_;
    if (pos_ < text_.size() && text_[pos_] == '{') return read_braced_variable(quoted);
    const std::string variable = read_name();
    if (variable.empty()) {
      append('$');
      return {};
    }
    append_value(variables_(variable).value_or(""), quoted);
    return {};
  }
  // Reads and expands an operand, such as the word of ${name:-word}, up to one of `stops`. As in BuildKit,
  // the operands of #, % and / keep the escapes of wildcards and backslashes, and the others do not.
  Result<std::string> read_operand(std::string_view stops, bool keeps_escapes = true) {
    if (++depth_ > kMaxNestingDepth) return fail(invalid("variables are nested too deeply"));
    std::string out;
    while (pos_ < text_.size() && !stops.contains(text_[pos_])) {
      // A separate expander reads the variable or quoted string, so that its result goes into the operand and
      // not into this expander's output.
      if (text_[pos_] == '$' || text_[pos_] == '\'' || text_[pos_] == '"') {
        Expander nested(text_.substr(pos_), escape_, variables_, handle_quotes_);
        nested.depth_ = depth_;
        if (text_[pos_] == '$') {
          TRYV(nested.read_variable(/*quoted=*/true));
        } else if (!handle_quotes_) {
          nested.append(nested.text_[nested.pos_++]);
        } else {
          TRYV(text_[pos_] == '"' ? nested.read_double_quoted() : nested.read_single_quoted());
        }
        out += nested.expanded_;
        pos_ += nested.pos_;
      } else if (text_[pos_] == escape_ && pos_ + 1 < text_.size()) {
        if (keeps_escapes && std::string_view("*?\\").contains(text_[pos_ + 1])) out += '\\';
        out += text_[pos_ + 1];
        pos_ += 2;
      } else {
        out += text_[pos_++];
      }
    }
    --depth_;
    return out;
  }
  Result<> read_closing_brace() {
    if (pos_ >= text_.size()) return fail(invalid("syntax error: missing '}'"));
    ++pos_;
    return {};
  }
  // Expands ${name} with its optional modifier, starting at the "{".
  Result<> read_braced_variable(bool quoted) {
    ++pos_;
    if (pos_ < text_.size() && text_[pos_] == '}') return fail(invalid("${}: bad substitution"));
    const std::string variable = read_name();
    if (variable.empty()) return fail(invalid("${" + std::string(text_.substr(pos_)) + ": bad substitution"));
    if (pos_ >= text_.size()) return fail(invalid("syntax error: missing '}'"));
    const auto current = variables_(variable);
    if (text_[pos_] == '}') {
      ++pos_;
      append_value(current.value_or(""), quoted);
      return {};
    }
    const bool colon = text_[pos_] == ':';
    if (colon) ++pos_;
    const char modifier = pos_ < text_.size() ? text_[pos_] : '\0';
    // With a colon, as in ${name:-word}, an empty value counts as unset.
    const bool missing = !current || (colon && current->empty());
    const auto is_doubled = [&] { return pos_ + 1 < text_.size() && text_[pos_ + 1] == modifier; };
    if (modifier == '-' || modifier == '+' || modifier == '?') {
      ++pos_;
      TRY(const std::string word, read_operand("}", /*keeps_escapes=*/false));
      TRYV(read_closing_brace());
      if (modifier == '?' && missing)
        return fail(
            invalid(variable + ": " +
                    (word.empty() ? "not allowed to be " + std::string(colon ? "empty" : "unset") : word)));
      append_value(modifier == '-'   ? (missing ? word : *current)
                   : modifier == '+' ? (missing ? "" : word)
                                     : *current,
                   quoted);
      return {};
    }
    if (!colon && (modifier == '#' || modifier == '%')) {
      const bool longest = is_doubled();
      pos_ += longest ? 2 : 1;
      TRY(const std::string pattern, read_operand("}"));
      TRYV(read_closing_brace());
      append_value(modifier == '#' ? remove_matching_prefix(current.value_or(""), pattern, longest)
                                   : remove_matching_suffix(current.value_or(""), pattern, longest),
                   quoted);
      return {};
    }
    if (!colon && modifier == '/') {
      const bool all = is_doubled();
      pos_ += all ? 2 : 1;
      TRY(const std::string pattern, read_operand("/}"));
      if (pos_ >= text_.size() || text_[pos_] != '/')
        return fail(invalid("syntax error: missing '/' in ${" + variable + "/" + pattern + "}"));
      ++pos_;
      TRY(const std::string text, read_operand("}"));
      TRYV(read_closing_brace());
      append_value(replace_matches(current.value_or(""), pattern, text, all), quoted);
      return {};
    }
    return fail(invalid(std::string("unsupported modifier (") + (modifier ? std::string(1, modifier) : "") +
                        ") in substitution"));
  }

  std::string_view text_;
  char escape_;
  const Variables& variables_;
  bool handle_quotes_;
  size_t pos_ = 0;
  int depth_ = 0;
  std::string expanded_, word_;
  bool in_word_ = false;
  std::vector<std::string> words_;
};

}  // namespace

Variables variables_from(const std::map<std::string, std::string>& values) {
  return [&values](const std::string& name) {
    const auto it = values.find(name);
    return it == values.end() ? std::nullopt : std::optional(it->second);
  };
}

Result<std::string> expand_word(std::string_view text, char escape, const Variables& variables) {
  Expander expander(text, escape, variables, /*handle_quotes=*/true);
  TRYV(expander.run());
  return expander.expanded_text();
}

Result<std::vector<std::string>> expand_words(std::string_view text, char escape,
                                              const Variables& variables) {
  Expander expander(text, escape, variables, /*handle_quotes=*/true);
  TRYV(expander.run());
  return expander.words();
}

Result<std::string> expand_text(std::string_view text, const Variables& variables) {
  Expander expander(text, '\\', variables, /*handle_quotes=*/false);
  TRYV(expander.run());
  return expander.expanded_text();
}

}  // namespace panal
