#include "compose/load/interpolation.h"

#include <algorithm>

namespace panal::compose {
namespace {

// Limits the recursion for nested defaults.
constexpr int kMaxInterpolationDepth = 32;
constexpr size_t kMaxGrowthBytes = 1 << 20;

bool is_name_start(char c) { return isalpha(static_cast<unsigned char>(c)) || c == '_'; }
// Returns the length of the variable name at the start of `text`, or 0 if there is none.
size_t name_length(std::string_view text) {
  if (text.empty() || !is_name_start(text[0])) return 0;
  const auto end = std::ranges::find_if(
      text, [](char c) { return !is_name_start(c) && !isdigit(static_cast<unsigned char>(c)); });
  return static_cast<size_t>(end - text.begin());
}

// Returns the position of the brace that matches the one at position 0, or npos.
size_t closing_brace(std::string_view text) {
  int depth = 0;
  for (size_t pos = 0; pos < text.size(); ++pos) {
    if (text[pos] == '{') ++depth;
    if (text[pos] == '}' && --depth == 0) return pos;
  }
  return std::string_view::npos;
}

class Interpolator {
 public:
  Interpolator(const VariableLookup& lookup, int depth) : lookup_(lookup), depth_(depth) {}

  Result<std::string> expand(std::string_view text) const {
    if (depth_ > kMaxInterpolationDepth) return fail(Code::kInvalid, std::string(text));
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
        out += value_of(std::string(text.substr(0, length)));
        text.remove_prefix(length);
      } else if (text.starts_with('{')) {
        const size_t end = closing_brace(text);
        if (end == std::string_view::npos) return fail(Code::kInvalid, "$" + std::string(text));
        TRY(const std::string value, expand_braced(text.substr(1, end - 1)));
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
  std::string value_of(const std::string& name) const {
    const auto value = lookup_.value(name);
    if (!value) lookup_.on_missing(name);
    return value.value_or("");
  }

  // Expands the body of ${...}, which is a name, optionally followed by an operator and its operand.
  Result<std::string> expand_braced(std::string_view body) const {
    const size_t length = name_length(body);
    const std::string name(body.substr(0, length));
    std::string_view rest = body.substr(length);
    if (length && rest.empty()) return value_of(name);
    // With a colon, as in ${A:-x}, an empty variable counts as unset.
    const bool empty_is_set = !rest.starts_with(':');
    if (!empty_is_set) rest.remove_prefix(1);
    const char op = rest.empty() ? '\0' : rest[0];
    if (!length || (op != '-' && op != '+' && op != '?'))
      return fail(Code::kInvalid, "${" + std::string(body) + "}");
    const auto value = lookup_.value(name);
    const bool is_set = value && (empty_is_set || !value->empty());
    const Interpolator inner(lookup_, depth_ + 1);
    // "+" yields the operand if the variable is set. "-" yields it if the variable is unset, and "?" then
    // fails with the operand as the message.
    if (op == '+') return is_set ? inner.expand(rest.substr(1)) : std::string();
    if (is_set) return *value;
    // A stack file keeps $NAME in an operand as it is, unless the operand also contains a ${...}.
    const bool is_literal = lookup_.has_literal_defaults && !rest.contains("${");
    TRY(std::string operand, is_literal ? Result<std::string>(rest.substr(1)) : inner.expand(rest.substr(1)));
    if (op == '-') return operand;
    lookup_.on_missing(name);
    return fail(Code::kNotFound, "required variable " + name + " is missing a value" +
                                     (operand.empty() ? "" : ": " + operand));
  }

  const VariableLookup& lookup_;
  int depth_;
};

// Appends the references in `text` to `out`, and recurses into the operands of ${NAME:-x} and similar forms.
// It skips invalid syntax instead of failing.
void collect_references(std::string_view text, int depth, std::vector<VariableReference>& out) {
  size_t dollar = text.find('$');
  for (; dollar != std::string_view::npos && depth <= kMaxInterpolationDepth; dollar = text.find('$')) {
    text.remove_prefix(dollar + 1);
    if (text.starts_with('$')) {
      text.remove_prefix(1);
      continue;
    }
    const size_t end = text.starts_with('{') ? closing_brace(text) : std::string_view::npos;
    const std::string_view body = end == std::string_view::npos ? text : text.substr(1, end - 1);
    const size_t length = name_length(body);
    if (!length) continue;
    VariableReference& reference = out.emplace_back(std::string(body.substr(0, length)));
    text.remove_prefix(end == std::string_view::npos ? length : end + 1);
    if (end == std::string_view::npos) continue;
    std::string_view operand = body.substr(length);
    if (operand.starts_with(':')) operand.remove_prefix(1);
    if (operand.empty()) continue;
    const char op = operand[0];
    operand.remove_prefix(1);
    if (op == '-') reference.default_value = operand;
    if (op == '+') reference.alternate_value = operand;
    reference.is_required = op == '?';
    collect_references(operand, depth + 1, out);
  }
}

}  // namespace

std::vector<VariableReference> find_variable_references(std::string_view text) {
  std::vector<VariableReference> out;
  collect_references(text, 0, out);
  return out;
}

Result<std::string> interpolate(std::string_view text, const VariableLookup& lookup) {
  return Interpolator(lookup, 0).expand(text);
}

}  // namespace panal::compose
