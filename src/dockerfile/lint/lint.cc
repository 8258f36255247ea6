#include "dockerfile/lint/lint.h"

#include "base/text.h"
#include "dockerfile/lint/rules.h"

namespace panal {

static bool is_upper_case(char c) { return c >= 'A' && c <= 'Z'; }

// Converts the rule name to kebab case: JSONArgsRecommended becomes json-args-recommended.
std::string LintWarning::url() const {
  // Docker's reference has no page for this rule.
  if (rule == "InvalidBaseImagePlatform") return "";
  std::string out = "https://docs.docker.com/go/dockerfile/rule/";
  for (size_t i = 0; i < rule.size(); ++i) {
    const bool follows_upper = i > 0 && is_upper_case(rule[i - 1]);
    const bool precedes_lower = i + 1 < rule.size() && !is_upper_case(rule[i + 1]);
    // A capital starts a word, except inside an acronym such as JSON.
    if (is_upper_case(rule[i]) && i > 0 && (!follows_upper || precedes_lower)) out += '-';
    out += lower(rule.substr(i, 1));
  }
  return out + "/";
}

Result<LintOptions> parse_lint_options(std::string_view text) {
  LintOptions out;
  if (trim(text).empty()) return out;
  for (const auto& field : split(trim(text), ';')) {
    const size_t equals = field.find('=');
    const std::string key(trim(std::string_view(field).substr(0, equals)));
    if (equals == std::string::npos || (key != "skip" && key != "experimental" && key != "error"))
      return fail(Code::kInvalid, "invalid check option \"" + key.substr(0, 64) + "\"");
    const std::string value(trim(std::string_view(field).substr(equals + 1)));
    if (key == "error") {
      const std::string word = lower(value);
      out.error = word == "true" || word == "t" || word == "1";
      if (!out.error && word != "false" && word != "f" && word != "0")
        return fail(Code::kInvalid, "failed to parse check option \"" + field.substr(0, 64) + "\"");
      continue;
    }
    for (const auto& rule : split(value, ','))
      (key == "skip" ? out.skip : out.experimental).insert(std::string(trim(rule)));
  }
  return out;
}

std::string_view check_directive_value(std::string_view comment) {
  const size_t equals = comment.find('=');
  if (equals == std::string_view::npos || lower(trim(comment.substr(0, equals))) != "check") return {};
  const std::string_view value = trim(comment.substr(equals + 1));
  return value.substr(0, value.find(' '));  // the rest is a free-form comment
}

Result<LintOptions> resolve_lint_options(std::string_view dockerfile, std::string_view argument) {
  if (!argument.empty()) return parse_lint_options(argument);
  size_t line_number = 0;
  for (const auto& line : split(dockerfile, '\n')) {  // directives precede all other lines
    std::string_view text = trim(line);
    if (line_number++ == 0 && text.starts_with("#!")) continue;
    if (!text.starts_with('#') || !text.contains('=')) break;
    if (const auto value = check_directive_value(text.substr(1)); !value.empty())
      return parse_lint_options(value);
  }
  return LintOptions{};
}

std::vector<LintWarning> lint_dockerfile(const Dockerfile& file, std::string_view text,
                                         const LintOptions& options, const LintContext& context) {
  const auto source = read_dockerfile(text, "Dockerfile");
  if (!source) return {};
  LintWarnings out(*source, options);
  check_casing_and_naming(file, *source, out);
  check_base_images(file, context, out);
  check_steps(file, context, out);
  return out.take();
}

}  // namespace panal
