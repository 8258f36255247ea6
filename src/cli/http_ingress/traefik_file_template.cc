#include "cli/http_ingress/traefik_file_template.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "cli/http_ingress/traefik_config.h"
#include "model/traefik_templates.h"

namespace panal::cli {

static std::string with_replacements(std::string_view text, std::string_view from, std::string_view to) {
  std::string out;
  for (size_t at = text.find(from); at != std::string_view::npos; at = text.find(from)) {
    out.append(text.substr(0, at)).append(to);
    text.remove_prefix(at + from.size());
  }
  return out.append(text);
}

// Returns the text between each pair of double braces.
static std::vector<std::string_view> actions_in_line(std::string_view line) {
  std::vector<std::string_view> actions;
  while (line.contains("{{")) {
    line.remove_prefix(line.find("{{") + 2);
    const std::string_view action = line.substr(0, line.find("}}"));
    actions.push_back(trim(action.substr(action.starts_with('-') ? 1 : 0)));
    line.remove_prefix(action.size());
  }
  return actions;
}

static bool affects_other_lines(std::string_view action) {
  const std::string_view word = action.substr(0, action.find_first_not_of("abcdefghijklmnopqrstuvwxyz_"));
  return std::ranges::count(split("if else end range with define block", ' '), word) > 0 ||
         action.starts_with("/*") || glob_match("$*=*", action);
}

static bool only_prints_variable(std::string_view action) {
  return action.starts_with("env") && !action.contains('|');
}

// Makes the braces in comments and default rules literal. A static file has them, and is no template in
// Traefik.
static Result<std::string> escape_literal_lines(const std::string& text,
                                                std::span<const std::string> environment) {
  std::string out;
  size_t number = 0, rule_indent = SIZE_MAX;
  for (const std::string& line : split(text, '\n')) {
    ++number;
    const bool is_comment = trim(line).starts_with('#');
    if (const size_t indent = line.find_first_not_of(' '); indent <= rule_indent)
      rule_indent = !is_comment && lower(line).contains("defaultrule") ? indent : SIZE_MAX;
    const std::vector<std::string_view> actions = actions_in_line(line);
    const bool is_literal = rule_indent != SIZE_MAX || lower(line).contains("defaultrule") ||
                            (is_comment && std::ranges::none_of(actions, affects_other_lines));
    if (!is_literal && environment.empty() && !std::ranges::all_of(actions, only_prints_variable))
      return fail(
          Code::kInvalid,
          fmt::format("line {}: the template needs Traefik's variables: expand it, or use --from", number));
    out += (is_literal ? with_replacements(line, "{{", "{{`{{`}}") : line) + "\n";
  }
  return out;
}

Result<std::string> expand_file_template(const std::string& text, std::span<const std::string> environment) {
  TemplateFunctions functions = traefik_template_functions();
  functions["env"] = [environment](const std::vector<Json>& arguments) -> Result<Json> {
    if (arguments.size() != 1 || !arguments[0].is_string()) return fail(Code::kInvalid, "env takes one name");
    return Json(environment_value(environment, std::string(arguments[0].get_string())));
  };
  TRY(const std::string escaped, escape_literal_lines(text, environment));
  TRY(const Template file, Template::parse("file", escaped, std::move(functions)));
  TRY(std::string out, file.run(JsonObject()));
  if (out.size() > 2 * kMaxTraefikFileBytes)
    return fail(Code::kInvalid, "its templates make it larger than 2 MiB");
  return out;
}

std::string bind_template_variables(std::string text, std::span<const std::string> environment) {
  for (const std::string& entry : environment) {
    const std::string name = entry.substr(0, entry.find('=')), value = environment_value(environment, name);
    if (value.find_first_of("`\"") != std::string::npos) continue;
    for (const char quote : {'"', '`'})
      text = with_replacements(text, fmt::format("env {0}{1}{0}", quote, name), "`" + value + "`");
  }
  return text;
}

}  // namespace panal::cli
