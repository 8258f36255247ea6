// Lint rules for the base image and platform of each FROM instruction.
#include <algorithm>

#include "dockerfile/lint/rules.h"
#include "image/index.h"
#include "image/reference.h"

namespace panal {

namespace {

using Values = std::map<std::string, std::string>;

struct Expanded {
  std::string text;
  std::set<std::string> found, missing;  // variable names
};

// Expands the text and records which variables it uses. Returns nullopt if the text is malformed.
std::optional<Expanded> expand_with_names(const std::string& text, char escape, const Variables& variables) {
  Expanded out;
  const auto value = expand_word(text, escape, [&](const std::string& name) {
    auto found = variables(name);
    (found ? out.found : out.missing).insert(name);
    return found;
  });
  if (!value) return std::nullopt;
  out.text = *value;
  return out;
}

// Warns if the --platform of FROM only repeats $TARGETPLATFORM, or if it is a constant.
void check_platform(const Stage& stage, const Expanded& platform, const Variables& globals,
                    LintWarnings& warnings) {
  const int line = stage.from.line;
  const std::string flag = stage.from.flag("platform");
  if (platform.missing.empty() && platform.found == std::set<std::string>{"TARGETPLATFORM"} &&
      platform.text == globals("TARGETPLATFORM"))
    warnings.add(
        "RedundantTargetPlatform", line,
        "Setting platform to predefined " + flag + " in FROM is redundant as this is the default behavior");
  if (!platform.missing.empty() || !platform.found.empty()) return;
  const auto parsed = parse_platform(platform.text);
  // A constant platform is accepted in a stage that is named after it, such as "build-arm64".
  if (!parsed || stage.name.contains(parsed->os) || stage.name.contains(parsed->architecture)) return;
  warnings.add("FromPlatformFlagConstDisallowed", line,
               "FROM --platform flag should not use constant value \"" + platform.text + "\"");
}

// Evaluates the ARGs before the first FROM. `platforms` provides the predefined arguments, and `build_args`
// may be empty. Returns nullopt if an ARG cannot be expanded.
std::optional<Values> global_values(const Dockerfile& file, const Variables& platforms,
                                    const Variables& build_args) {
  Values out;
  for (const auto& name : platform_arg_names())
    if (const auto value = platforms(name)) out[name] = *value;
  for (const auto& instruction : file.arguments)
    for (size_t i = 0; i < instruction.pairs.size(); ++i) {
      const auto& [name, text] = instruction.pairs[i];
      const auto value = build_args ? build_args(name) : std::nullopt;
      if (value) out[name] = *value;
      // A build argument overrides the default. An ARG with neither stays as it is.
      if (value || !instruction.has_value[i]) continue;
      const auto expanded = expand_word(text, file.escape, variables_from(out));
      if (!expanded) return std::nullopt;
      out[name] = *expanded;
    }
  return out;
}

// Returns the value that a predefined argument, such as TARGETARCH, has in a build for this host.
std::optional<std::string> host_platform_arg(const std::string& name) {
  const ImagePlatform host = host_platform();
  if (name.ends_with("PLATFORM")) return host.text();
  if (name.ends_with("OS")) return host.os;
  if (name.ends_with("ARCH")) return host.architecture;
  if (name.ends_with("STAGE")) return "default";
  return name.ends_with("VARIANT") ? host.variant : "";
}

// Warns if a base name that contains an argument is not a valid image reference without --build-arg.
void check_defaults(const Dockerfile& file, const Variables& globals, LintWarnings& warnings) {
  const auto values = global_values(file, globals, {});
  if (!values) return;
  const Variables lookup = variables_from(*values);
  for (const auto& stage : file.stages) {
    if (!stage.base.contains('$')) continue;
    const auto base = expand_word(stage.base, file.escape, lookup);
    if (!base) return;
    if (!parse_reference(*base))
      warnings.add("InvalidDefaultArgInFrom", stage.from.line,
                   "Default value for ARG " + stage.base + " results in empty or invalid base image name");
  }
}

}  // namespace

Variables lint_globals(const Dockerfile& file, const LintContext& context) {
  if (context.globals) return context.globals;
  const auto values = global_values(file, host_platform_arg, context.build_args);
  return
      [values = values.value_or(Values{})](const std::string& name) { return variables_from(values)(name); };
}

void check_base_images(const Dockerfile& file, const LintContext& context, LintWarnings& warnings) {
  const auto known = global_arg_names(file);
  const Variables globals = lint_globals(file, context);
  check_defaults(file, globals, warnings);
  for (const auto& stage : file.stages) {
    const auto report_undeclared = [&](const Expanded& used) {
      for (const auto& name : used.missing) {
        // An argument that is declared but has no value is missing too, and is not reported.
        if (std::ranges::find(known, name) != known.end()) continue;
        const std::string suggestion = warnings.suggest_name(name, known);
        warnings.add("UndefinedArgInFrom", stage.from.line,
                     "FROM argument '" + name + "' is not declared" +
                         (suggestion.empty() ? "" : " (did you mean " + suggestion + "?)"));
      }
    };
    if (const auto base = expand_with_names(stage.base, file.escape, globals)) report_undeclared(*base);
    const std::string flag = stage.from.flag("platform");
    const auto platform = expand_with_names(flag, file.escape, globals);
    if (flag.empty() || !platform) continue;
    report_undeclared(*platform);
    check_platform(stage, *platform, globals, warnings);
  }
}

}  // namespace panal
