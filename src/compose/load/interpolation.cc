#include "compose/load/interpolation.h"

#include <algorithm>

namespace panal::compose {
namespace {

// Each level is a call; nobody nests deeper by hand.
constexpr int kMostDepth = 32;
constexpr size_t kMaxGrowthBytes = 1 << 20;

bool begins_name(char c) { return isalpha(static_cast<unsigned char>(c)) || c == '_'; }
size_t name_length(std::string_view text) {
  if (text.empty() || !begins_name(text[0])) return 0;
  const auto end = std::ranges::find_if(
      text, [](char c) { return !begins_name(c) && !isdigit(static_cast<unsigned char>(c)); });
  return static_cast<size_t>(end - text.begin());
}

/// Where the brace closes that opens at 0; npos: nowhere.
size_t closing_brace(std::string_view text) {
  int open = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '{') ++open;
    if (text[at] == '}' && --open == 0) return at;
  }
  return std::string_view::npos;
}

class Expansion {
 public:
  Expansion(const Lookup& lookup, int depth) : lookup_(lookup), depth_(depth) {}

  Result<std::string> of(std::string_view text) const {
    if (depth_ > kMostDepth) return fail(Code::kInvalid, std::string(text));
    std::string out;
    const size_t max_size = text.size() + kMaxGrowthBytes;
    while (!text.empty()) {
      const size_t dollar = text.find('$');
      out += text.substr(0, dollar);
      if (dollar == std::string_view::npos) break;
      text.remove_prefix(dollar + 1);
      if (text.starts_with('$')) {
        out += '$';
        text.remove_prefix(1);
      } else if (const size_t length = name_length(text)) {
        out += plain(std::string(text.substr(0, length)));
        text.remove_prefix(length);
      } else if (text.starts_with('{')) {
        const size_t end = closing_brace(text);
        if (end == std::string_view::npos) return fail(Code::kInvalid, "$" + std::string(text));
        TRY(const std::string value, braced(text.substr(1, end - 1)));
        out += value;
        text.remove_prefix(end + 1);
      } else {
        out += '$';
      }
      if (out.size() > max_size)
        return fail(Code::kTooLarge, "variables expand the value to more than 1 MiB");
    }
    return out;
  }

 private:
  std::string plain(const std::string& name) const {
    const auto value = lookup_.value(name);
    if (!value) lookup_.missing(name);
    return value.value_or("");
  }

  // NAME, or NAME, an operator and a word.
  Result<std::string> braced(std::string_view inside) const {
    const size_t length = name_length(inside);
    const std::string name(inside.substr(0, length));
    std::string_view rest = inside.substr(length);
    if (length && rest.empty()) return plain(name);
    const bool empty_counts = !rest.starts_with(':');
    if (!empty_counts) rest.remove_prefix(1);
    const char way = rest.empty() ? 0 : rest[0];
    if (!length || (way != '-' && way != '+' && way != '?'))
      return fail(Code::kInvalid, "${" + std::string(inside) + "}");
    const auto value = lookup_.value(name);
    const bool is_set = value && (empty_counts || !value->empty());
    const Expansion inner(lookup_, depth_ + 1);
    if (way == '+' && !is_set) lookup_.replaced(name, "");
    if (way == '+') return is_set ? inner.of(rest.substr(1)) : std::string();
    if (is_set) return *value;
    const bool is_literal = lookup_.has_literal_defaults && !rest.contains("${");
    TRY(std::string word, is_literal ? Result<std::string>(rest.substr(1)) : inner.of(rest.substr(1)));
    if (way == '-') {
      lookup_.replaced(name, word);
      return word;
    }
    lookup_.missing(name);
    return fail(Code::kNotFound,
                "required variable " + name + " is missing a value" + (word.empty() ? "" : ": " + word));
  }

  const Lookup& lookup_;
  int depth_;
};

void add_asked(std::string_view text, int depth, std::vector<AskedVariable>& out) {
  size_t dollar = text.find('$');
  for (; dollar != std::string_view::npos && depth <= kMostDepth; dollar = text.find('$')) {
    text.remove_prefix(dollar + 1);
    if (text.starts_with('$')) {
      text.remove_prefix(1);
      continue;
    }
    const size_t end = text.starts_with('{') ? closing_brace(text) : std::string_view::npos;
    const std::string_view inside = end == std::string_view::npos ? text : text.substr(1, end - 1);
    const size_t length = name_length(inside);
    if (!length) continue;
    AskedVariable& one = out.emplace_back(std::string(inside.substr(0, length)));
    text.remove_prefix(end == std::string_view::npos ? length : end + 1);
    if (end == std::string_view::npos) continue;
    std::string_view word = inside.substr(length);
    if (word.starts_with(':')) word.remove_prefix(1);
    if (word.empty()) continue;
    const char way = word[0];
    word.remove_prefix(1);
    if (way == '-') one.fallback = word;
    if (way == '+') one.instead = word;
    one.is_needed = way == '?';
    add_asked(word, depth + 1, out);
  }
}

}  // namespace

std::vector<AskedVariable> asked_variables(std::string_view text) {
  std::vector<AskedVariable> out;
  add_asked(text, 0, out);
  return out;
}

Result<std::string> with_variables(std::string_view text, const Lookup& lookup) {
  return Expansion(lookup, 0).of(text);
}

}  // namespace panal::compose
