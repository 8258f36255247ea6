#include "dockerfile/lint/lint.h"

#include <algorithm>
#include <array>

#include "base/suggest.h"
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

// Parses "skip=A,B;error=true;experimental=C".
static Result<LintOptions> parse_lint_options(std::string_view text) {
  LintOptions out;
  if (trim(text).empty()) return out;
  for (const auto& field : split(trim(text), ';')) {
    const size_t equals = field.find('=');
    const std::string key(trim(std::string_view(field).substr(0, equals)));
    if (equals == std::string::npos || (key != "skip" && key != "experimental" && key != "error"))
      return fail(Code::kInvalid, "invalid check option \"" + key.substr(0, 64) + "\"");
    const std::string value(trim(std::string_view(field).substr(equals + 1)));
    if (key == "error") {
      const auto error = parse_bool(lower(value));
      if (!error) return fail(Code::kInvalid, "failed to parse check option \"" + field.substr(0, 64) + "\"");
      out.error = *error;
      continue;
    }
    for (const auto& rule : split(value, ','))
      (key == "skip" ? out.skip : out.experimental).insert(std::string(trim(rule)));
  }
  return out;
}

// Returns the value of a "check=..." comment, or "" for any other comment.
static std::string_view check_directive_value(std::string_view comment) {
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

namespace {

struct LintRule {
  std::string_view name, description;
  bool file_scoped = false;   // a comment above an instruction cannot disable it
  bool experimental = false;  // disabled by default
};

constexpr std::array<LintRule, 22> kLintRules{{
    {"StageNameCasing", "Stage names should be lowercase"},
    {"FromAsCasing", "The 'as' keyword should match the case of the 'from' keyword"},
    {"NoEmptyContinuation", "Empty continuation lines will become errors in a future release", true},
    {"ConsistentInstructionCasing",
     "All commands within the Dockerfile should use the same casing (either upper or lower)", true},
    {"DuplicateStageName", "Stage names should be unique", true},
    {"ReservedStageName", "Reserved words should not be used as stage names", true},
    {"JSONArgsRecommended",
     "JSON arguments recommended for ENTRYPOINT/CMD to prevent unintended behavior related to OS signals"},
    {"MaintainerDeprecated",
     "The MAINTAINER instruction is deprecated, use a label instead to define an image author"},
    {"UndefinedArgInFrom", "FROM command must use declared ARGs"},
    {"WorkdirRelativePath",
     "Relative workdir without an absolute workdir declared within the build can have unexpected results if "
     "the base image changes"},
    {"UndefinedVar", "Variables should be defined before their use"},
    {"MultipleInstructionsDisallowed",
     "Multiple instructions of the same type should not be used in the same stage"},
    {"LegacyKeyValueFormat", "Legacy key/value format with whitespace separator should not be used"},
    {"InvalidBaseImagePlatform", "Base image platform does not match expected target platform", true},
    {"RedundantTargetPlatform",
     "Setting platform to predefined $TARGETPLATFORM in FROM is redundant as this is the default behavior"},
    {"SecretsUsedInArgOrEnv", "Sensitive data should not be used in the ARG or ENV commands"},
    {"InvalidDefaultArgInFrom", "Default value for global ARG results in an empty or invalid base image name",
     true},
    {"FromPlatformFlagConstDisallowed", "FROM --platform flag should not use a constant value"},
    {"CopyIgnoredFile", "Attempting to Copy file that is excluded by .dockerignore"},
    {"InvalidDefinitionDescription",
     "Comment for build stage or argument should follow the format: `# <arg/stage name> <description>`. If "
     "this is not intended to be a description comment, add an empty line or comment between the "
     "instruction and the comment.",
     false, true},
    {"ExposeProtoCasing", "Protocol in EXPOSE instruction should be lowercase"},
    {"ExposeInvalidFormat",
     "IP address and host-port mapping should not be used in EXPOSE instruction. This will become an error "
     "in a future release"},
}};

bool includes_rule(const std::set<std::string>& list, std::string_view rule) {
  return list.contains("all") || list.contains(std::string(rule));
}

}  // namespace

// Records for each instruction its keyword as written, and the options of the first "# check=" comment above
// it.
LintWarnings::LintWarnings(const DockerfileSource& source, const LintOptions& options) : options_(options) {
  for (const auto& line : source.lines) {
    const auto words = split_dockerfile_words(line.text, source.escape);
    written_keywords_[line.line] = words.empty() ? "" : words[0];
    for (const auto& comment : line.comments) {
      const auto value = check_directive_value(comment);
      if (value.empty()) continue;
      if (auto line_options = parse_lint_options(value)) line_options_[line.line] = std::move(*line_options);
      break;
    }
  }
}

std::string LintWarnings::suggest_name(const std::string& name, const std::vector<std::string>& known) {
  if (!can_suggest()) return "";
  ++suggestion_count_;
  return closest_match(name, known);
}

std::string LintWarnings::written_keyword(int line) const {
  const auto it = written_keywords_.find(line);
  return it == written_keywords_.end() ? "" : it->second;
}

void LintWarnings::add(std::string_view rule, int line, std::string text, int reported_line) {
  const LintRule& definition = *std::ranges::find(kLintRules, rule, &LintRule::name);
  static const LintOptions kNoOptions;
  const auto it = line_options_.find(line);
  const LintOptions& line_options =
      definition.file_scoped || it == line_options_.end() ? kNoOptions : it->second;
  // An experimental rule must be enabled, and any other runs unless it is skipped. Either can be set for the
  // whole file or, unless the rule is file-scoped, for one instruction.
  const bool enabled =
      definition.experimental
          ? includes_rule(options_.experimental, rule) || includes_rule(line_options.experimental, rule)
          : !includes_rule(options_.skip, rule) && !includes_rule(line_options.skip, rule);
  if (!enabled) return;
  warnings_.push_back({std::string(rule), std::move(text), std::string(definition.description),
                       reported_line ? reported_line : line});
}

std::vector<LintWarning> LintWarnings::take() {
  std::ranges::stable_sort(warnings_, {}, &LintWarning::line);
  return std::move(warnings_);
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
