#include <algorithm>

#include "dockerfile/lint/rules.h"
#include "image/index.h"
#include "image/reference.h"

namespace panal {

namespace {

using Values = std::map<std::string, std::string>;

// `values` lives as long as what is returned.
Variables look_in(const Values& values) {
  return [&values](const std::string& name) {
    const auto it = values.find(name);
    return it == values.end() ? std::nullopt : std::optional(it->second);
  };
}

struct Expanded {
  std::string text;
  std::set<std::string> found, missing;  // variables
};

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

void check_platform(const Stage& stage, const Expanded& platform, const Variables& globals,
                    LintWarnings& out) {
  const int line = stage.from.line;
  const std::string flag = stage.from.flag("platform");
  if (platform.missing.empty() && platform.found == std::set<std::string>{"TARGETPLATFORM"} &&
      platform.text == globals("TARGETPLATFORM"))
    out.add(
        "RedundantTargetPlatform", line,
        "Setting platform to predefined " + flag + " in FROM is redundant as this is the default behavior");
  if (!platform.missing.empty() || !platform.found.empty()) return;
  const auto parsed = parse_platform(platform.text);
  if (!parsed || stage.name.contains(parsed->os) || stage.name.contains(parsed->architecture)) return;
  out.add("FromPlatformFlagConstDisallowed", line,
          "FROM --platform flag should not use constant value \"" + platform.text + "\"");
}

// The arguments before the first FROM; nothing: one has no value that can be told.
std::optional<Values> global_values(const Dockerfile& file, const Variables& platforms,
                                    const Variables& given) {
  Values out;
  for (const auto& name : platform_names())
    if (const auto value = platforms(name)) out[name] = *value;
  for (const auto& in : file.arguments)
    for (size_t i = 0; i < in.pairs.size(); ++i) {
      const auto& [name, text] = in.pairs[i];
      const auto value = given ? given(name) : std::nullopt;
      if (value) out[name] = *value;
      if (value || !in.has_value[i]) continue;
      const auto expanded = expand_word(text, file.escape, look_in(out));
      if (!expanded) return std::nullopt;
      out[name] = *expanded;
    }
  return out;
}

std::optional<std::string> platform_here(const std::string& name) {
  const ImagePlatform here = host_platform();
  if (name.ends_with("PLATFORM")) return here.text();
  if (name.ends_with("OS")) return here.os;
  if (name.ends_with("ARCH")) return here.architecture;
  if (name.ends_with("STAGE")) return "default";
  return name.ends_with("VARIANT") ? here.variant : "";
}

// A base that is named with an argument should be one without --build-arg, too.
void check_defaults(const Dockerfile& file, const Variables& globals, LintWarnings& out) {
  const auto values = global_values(file, globals, {});
  if (!values) return;
  const Variables look = look_in(*values);
  for (const auto& stage : file.stages) {
    if (!stage.base.contains('$')) continue;
    const auto base = expand_word(stage.base, file.escape, look);
    if (!base) return;
    if (!parse_reference(*base))
      out.add("InvalidDefaultArgInFrom", stage.from.line,
              "Default value for ARG " + stage.base + " results in empty or invalid base image name");
  }
}

}  // namespace

Variables lint_globals(const Dockerfile& file, const LintFacts& facts) {
  if (facts.globals) return facts.globals;
  const auto values = global_values(file, platform_here, facts.given);
  return [values = values.value_or(Values{})](const std::string& name) { return look_in(values)(name); };
}

void check_bases(const Dockerfile& file, const LintFacts& facts, LintWarnings& out) {
  const auto known = global_names(file);
  const Variables globals = lint_globals(file, facts);
  check_defaults(file, globals, out);
  for (const auto& stage : file.stages) {
    const auto undeclared = [&](const Expanded& used) {
      for (const auto& name : used.missing) {
        if (std::ranges::find(known, name) != known.end()) continue;
        const std::string meant = out.meant(name, known);
        out.add("UndefinedArgInFrom", stage.from.line,
                "FROM argument '" + name + "' is not declared" +
                    (meant.empty() ? "" : " (did you mean " + meant + "?)"));
      }
    };
    if (const auto base = expand_with_names(stage.base, file.escape, globals)) undeclared(*base);
    const std::string flag = stage.from.flag("platform");
    const auto platform = expand_with_names(flag, file.escape, globals);
    if (flag.empty() || !platform) continue;
    undeclared(*platform);
    check_platform(stage, *platform, globals, out);
  }
}

}  // namespace panal
