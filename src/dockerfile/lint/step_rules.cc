// Lint rules that need the state of a stage, such as its variables and working directory.
#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "dockerfile/config_instructions.h"
#include "dockerfile/ignore.h"
#include "dockerfile/lint/rules.h"
#include "image/index.h"

namespace panal {

namespace {

// Returns whether one of the underscore-separated words of the name suggests a secret, and none marks it as
// harmless, as in PUBLIC_KEY or PASSWORD_FILE.
bool is_secret_name(const std::string& name) {
  static const std::set<std::string> kSecret = {"apikey",   "auth",  "credential", "credentials", "key",
                                                "password", "pword", "passwd",     "secret",      "token"};
  static const std::set<std::string> kHarmless = {"public", "file", "version"};
  const auto words = split(lower(name), '_');
  const auto one_of = [&words](const auto& list) {
    return std::ranges::any_of(words, [&list](const auto& word) { return list.contains(word); });
  };
  return one_of(kSecret) && !one_of(kHarmless);
}

// The state that an instruction inherits from earlier ones.
struct StageScope {
  bool complete = false;  // the base image's variables are known
  std::map<std::string, std::string> variables;
  std::set<std::string> arguments;  // all ARGs, including those without a value
  bool has_shell = false, has_workdir = false;
};

class StepChecks {
 public:
  StepChecks(const Dockerfile& file, const LintContext& context, LintWarnings& warnings)
      : file_(file),
        context_(context),
        warnings_(warnings),
        globals_(lint_globals(file, context)),
        scopes_(file.stages.size()) {}
  void run();

 private:
  void enter_stage(size_t stage_index);
  void enter_base_image(const Stage& stage, const std::string& base);
  void apply_trigger(const SourceLine& line);
  void check_image(const Stage& stage, const std::string& name, const std::string& platform);
  void check_instruction(const Instruction& instruction);
  void check_key_values(const Instruction& instruction);
  void check_arguments(const Instruction& instruction);
  void check_command(const Instruction& instruction);
  void check_workdir(const Instruction& instruction);
  void check_ports(const Instruction& instruction);
  void check_copy(const Instruction& instruction);
  void read_ignore();
  void check_source(const Instruction& instruction, const std::string& source);
  void check_format(const Instruction& instruction);
  // Expands text and reports undefined variables. Returns "" if the expansion fails.
  std::string expand(const Instruction& instruction, const std::string& text, bool is_heredoc = false);
  void add(std::string_view rule, const Instruction& instruction, std::string text, int reported_line = 0) {
    if (!in_trigger_) warnings_.add(rule, instruction.line, std::move(text), reported_line);
  }

  const Dockerfile& file_;
  const LintContext& context_;
  LintWarnings& warnings_;
  const Variables globals_;
  std::vector<StageScope> scopes_;
  StageScope scope_;
  std::map<Keyword, int> last_lines_;  // of CMD, ENTRYPOINT and HEALTHCHECK
  PathPatterns ignore_;                // empty disables CopyIgnoredFile
  bool ignores_all_ = false;
  bool in_trigger_ = false;  // suppresses warnings for ONBUILD triggers
};

std::string StepChecks::expand(const Instruction& instruction, const std::string& text, bool is_heredoc) {
  std::set<std::string> missing;
  const Variables lookup = [&](const std::string& name) -> std::optional<std::string> {
    const auto it = scope_.variables.find(name);
    if (it != scope_.variables.end()) return it->second;
    missing.insert(name);
    return std::nullopt;
  };
  const auto expanded = is_heredoc ? expand_text(text, lookup) : expand_word(text, file_.escape, lookup);
  std::vector<std::string> known;
  for (const auto& name : missing) {
    // An unknown base image may define the variable, and an ARG without a value is still declared.
    if (!scope_.complete || scope_.arguments.contains(name)) continue;
    if (known.empty() && warnings_.can_suggest())
      for (const auto& [other, value] : scope_.variables) known.push_back(other);
    const std::string suggestion = warnings_.suggest_name(name, known);
    add("UndefinedVar", instruction,
        "Usage of undefined variable '$" + name + "'" +
            (suggestion.empty() ? "" : " (did you mean $" + suggestion + "?)"));
  }
  return expanded.value_or("");
}

// Warns if the base image's `platform` has another OS or architecture than the stage is built for.
void StepChecks::check_image(const Stage& stage, const std::string& name, const std::string& platform) {
  const auto flag_platform = expand_word(stage.from.flag("platform"), file_.escape, globals_);
  const auto expected = parse_platform(flag_platform && !flag_platform->empty()
                                           ? *flag_platform
                                           : globals_("TARGETPLATFORM").value_or(host_platform().text()));
  const auto actual = parse_platform(platform);
  if (platform.empty() || !expected || !actual ||
      (expected->os == actual->os && expected->architecture == actual->architecture))
    return;
  add("InvalidBaseImagePlatform", stage.from,
      "Base image " + name + " was pulled with platform \"" + actual->text() + "\", expected \"" +
          expected->text() + "\" for current build");
}

// Applies an ONBUILD trigger of the base to the scope. It can define variables, but causes no warnings in
// this stage.
void StepChecks::apply_trigger(const SourceLine& line) {
  const auto instruction = parse_instruction(line, file_.escape, "ONBUILD");
  in_trigger_ = true;
  if (instruction) check_instruction(*instruction);
  in_trigger_ = false;
}

// Initializes the scope from a base image: its environment, its shell and its ONBUILD triggers. The scope
// stays incomplete if the context does not describe the image.
void StepChecks::enter_base_image(const Stage& stage, const std::string& base) {
  const auto image = context_.images.find(base);
  scope_.complete = base == "scratch" || image != context_.images.end();
  scope_.variables["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  if (image == context_.images.end()) return;
  for (const auto& variable : image->second.env) {
    const size_t equals = variable.find('=');
    scope_.variables[variable.substr(0, equals)] =
        equals == std::string::npos ? "" : variable.substr(equals + 1);
  }
  scope_.has_shell = image->second.has_shell;
  check_image(stage, base, image->second.platform);
  for (const auto& text : image->second.on_build)
    if (const auto source = read_dockerfile(text, "ONBUILD"))
      for (const auto& line : source->lines) apply_trigger(line);
}

// Resets the scope to what the stage inherits from its base, which is an earlier stage or an image.
void StepChecks::enter_stage(size_t stage_index) {
  const Stage& stage = file_.stages[stage_index];
  const std::string base = expand_word(stage.base, file_.escape, globals_).value_or("");
  scope_ = {};
  last_lines_.clear();
  const auto base_stage = base.empty() ? std::nullopt : find_base_stage(file_, base, stage_index);
  if (!base_stage) return enter_base_image(stage, base);
  scope_ = scopes_[*base_stage];
  for (const auto& step : file_.stages[*base_stage].steps)
    if (step.keyword == Keyword::kOnbuild) apply_trigger({step.line, step.rest, step.heredocs});
}

void StepChecks::run() {
  // Limits the variables that are held across all stages. The rest of a larger file is not checked.
  static constexpr size_t kMaxTrackedVariables = 1'000'000;
  read_ignore();
  size_t variable_count = 0;
  for (size_t stage_index = 0; stage_index < file_.stages.size() && variable_count < kMaxTrackedVariables;
       ++stage_index) {
    if (context_.plan && !context_.plan->stages[stage_index].needed) continue;
    enter_stage(stage_index);
    for (const auto& instruction : file_.stages[stage_index].steps) check_instruction(instruction);
    variable_count += scope_.variables.size();
    scopes_[stage_index] = scope_;
  }
}

// A discarded result of expand() is intended: the call itself reports undefined variables.
void StepChecks::check_instruction(const Instruction& instruction) {
  switch (instruction.keyword) {
    case Keyword::kEnv:
    case Keyword::kLabel:
      return check_key_values(instruction);
    case Keyword::kArg:
      return check_arguments(instruction);
    case Keyword::kCmd:
    case Keyword::kEntrypoint:
    case Keyword::kHealthcheck:
      return check_command(instruction);
    case Keyword::kShell:
      scope_.has_shell = true;
      return;
    case Keyword::kWorkdir:
      return check_workdir(instruction);
    case Keyword::kExpose:
      return check_ports(instruction);
    case Keyword::kAdd:
    case Keyword::kCopy:
      return check_copy(instruction);
    case Keyword::kRun:
      for (const auto& [flag, value] : instruction.flags) (void)expand(instruction, value);
      return;
    case Keyword::kUser:
    case Keyword::kStopsignal:
      (void)expand(instruction, instruction.rest);
      return;
    case Keyword::kVolume:
      for (const auto& path : instruction.args) (void)expand(instruction, path);
      return;
    default:
      return;
  }
}

// Warns about the legacy form "ENV key value" of ENV and LABEL.
void StepChecks::check_format(const Instruction& instruction) {
  const auto words = split_dockerfile_words(instruction.rest, file_.escape);
  if (words.empty() || words[0].contains('=')) return;
  const std::string keyword = warnings_.written_keyword(instruction.line);
  add("LegacyKeyValueFormat", instruction,
      "\"" + keyword + " key=value\" should be used instead of legacy \"" + keyword + " key value\" format");
}

// Checks an ENV or LABEL instruction, and adds the variables of ENV to the scope.
void StepChecks::check_key_values(const Instruction& instruction) {
  std::vector<std::pair<std::string, std::string>> values;  // all pairs see the earlier values
  for (const auto& [name, value] : instruction.pairs) {
    std::string key = expand(instruction, name);
    values.emplace_back(std::move(key), expand(instruction, value));
  }
  // The LABEL step that --label adds has no text to check.
  if (!instruction.rest.empty()) check_format(instruction);
  if (instruction.keyword != Keyword::kEnv) return;
  for (auto& [name, value] : values) {
    if (is_secret_name(name))
      add("SecretsUsedInArgOrEnv", instruction,
          "Do not use ARG or ENV instructions for sensitive data (ENV \"" + name + "\")");
    scope_.variables[name] = std::move(value);
  }
}

// Checks an ARG instruction, and adds its arguments to the scope.
void StepChecks::check_arguments(const Instruction& instruction) {
  for (size_t i = 0; i < instruction.pairs.size(); ++i) {
    const auto& [name, text] = instruction.pairs[i];
    if (is_secret_name(name))
      add("SecretsUsedInArgOrEnv", instruction,
          "Do not use ARG or ENV instructions for sensitive data (ARG \"" + name + "\")");
    // --build-arg takes precedence over the default. An ARG with neither imports the global argument.
    auto value = context_.build_args ? context_.build_args(name) : std::nullopt;
    if (!value) value = instruction.has_value[i] ? std::optional(expand(instruction, text)) : globals_(name);
    if (value) scope_.variables[name] = *value;
    scope_.arguments.insert(name);
  }
}

// Warns if CMD or ENTRYPOINT uses the shell form without a custom SHELL, and if a stage repeats CMD,
// ENTRYPOINT or HEALTHCHECK.
void StepChecks::check_command(const Instruction& instruction) {
  const std::string keyword = warnings_.written_keyword(instruction.line);
  if (instruction.keyword != Keyword::kHealthcheck && !instruction.exec_form && !scope_.has_shell)
    add("JSONArgsRecommended", instruction,
        "JSON arguments recommended for " + keyword +
            " to prevent unintended behavior related to OS signals");
  if (in_trigger_) return;
  const auto [earlier, first] = last_lines_.try_emplace(instruction.keyword, instruction.line);
  if (!first)  // the earlier one has no effect
    add("MultipleInstructionsDisallowed", instruction,
        "Multiple " + keyword +
            " instructions should not be used in the same stage because only the last one will be used",
        earlier->second);
  earlier->second = instruction.line;
}

// Warns if the first WORKDIR of a stage and its base stages is relative.
void StepChecks::check_workdir(const Instruction& instruction) {
  const std::string path = expand(instruction, instruction.rest);
  if (!scope_.has_workdir && !path.starts_with('/'))
    add("WorkdirRelativePath", instruction,
        "Relative workdir \"" + path + "\" can have unexpected results if the base image changes");
  scope_.has_workdir = true;
}

// Warns if a port in EXPOSE has an uppercase protocol, an IP address or a host port.
void StepChecks::check_ports(const Instruction& instruction) {
  const Variables lookup = variables_from(scope_.variables);
  for (const auto& word : instruction.args) {
    const auto ports = expand_words(word, file_.escape, lookup);
    if (!ports) continue;
    for (const auto& text : *ports) {
      const ExposedPort port = split_exposed_port(text);
      if (port.protocol != lower(port.protocol))
        add("ExposeProtoCasing", instruction,
            "Defined protocol '" + text + "' in EXPOSE instruction should be lowercase");
      if (!port.address.empty() || !port.host.empty())
        add("ExposeInvalidFormat", instruction,
            "EXPOSE instruction should not define an IP address or host-port mapping, found '" + text + "'");
    }
  }
}

// Reports the undefined variables in COPY or ADD, and the sources that .dockerignore excludes.
void StepChecks::check_copy(const Instruction& instruction) {
  for (const auto& [flag, value] : instruction.flags)
    // --from does not expand variables.
    if (flag != "from") (void)expand(instruction, value);
  for (const auto& heredoc : instruction.heredocs)
    if (heredoc.expand) (void)expand(instruction, heredoc.content, /*is_heredoc=*/true);
  for (const auto& word : instruction.args) {
    if (std::ranges::find(instruction.heredocs, word, &Heredoc::token) != instruction.heredocs.end())
      continue;
    const std::string path = expand(instruction, word);
    // The last argument is the destination, and the sources of --from are not in the build context.
    if (&word != &instruction.args.back() && instruction.flag("from").empty())
      check_source(instruction, path);
  }
}

// Loads the patterns of .dockerignore for the rule CopyIgnoredFile. A "!" pattern disables the rule, because
// it may include a file from an excluded directory.
void StepChecks::read_ignore() {
  for (const auto& line : context_.ignore) {
    const auto pattern = trim(line);
    if (pattern.starts_with('!')) return;
    ignores_all_ |= pattern == "*" || pattern == "**" || pattern == "**/*";
  }
  if (auto patterns = PathPatterns::parse(join(context_.ignore, "\n"))) ignore_ = std::move(*patterns);
}

// Warns if .dockerignore excludes a source of COPY or ADD. Remote sources are skipped.
void StepChecks::check_source(const Instruction& instruction, const std::string& source) {
  if (ignore_.empty() || source.empty() || source.contains("://") || source.starts_with("git@")) return;
  const std::string path = clean_path(source);
  // An empty path is the whole context.
  if (path.empty() ? ignores_all_ : ignore_.matches(path))
    add("CopyIgnoredFile", instruction,
        "Attempting to " + std::string(instruction.keyword == Keyword::kAdd ? "Add" : "Copy") + " file \"" +
            (path.empty() ? "." : path) + "\" that is excluded by .dockerignore");
}

}  // namespace

void check_steps(const Dockerfile& file, const LintContext& context, LintWarnings& warnings) {
  StepChecks(file, context, warnings).run();
}

}  // namespace panal
