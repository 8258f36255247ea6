#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "dockerfile/config.h"
#include "dockerfile/ignore.h"
#include "dockerfile/lint/rules.h"
#include "image/index.h"

namespace panal {

namespace {

// A name of which one word, between underscores, is a secret's.
bool names_a_secret(const std::string& name) {
  static const std::set<std::string> kSecret = {"apikey",   "auth",  "credential", "credentials", "key",
                                                "password", "pword", "passwd",     "secret",      "token"};
  static const std::set<std::string> kHarmless = {"public", "file", "version"};
  const auto words = split(lower(name), '_');
  const auto one_of = [&words](const auto& list) {
    return std::ranges::any_of(words, [&list](const auto& word) { return list.contains(word); });
  };
  return one_of(kSecret) && !one_of(kHarmless);
}

/// What an instruction sees of those before it.
struct Scope {
  bool complete = false;  // `variables` has all that the base brought
  std::map<std::string, std::string> variables;
  std::set<std::string> arguments;  // ARG, also without a value
  bool has_shell = false, has_folder = false;
};

class StepChecks {
 public:
  StepChecks(const Dockerfile& file, const LintFacts& facts, LintWarnings& out)
      : file_(file),
        facts_(facts),
        out_(out),
        globals_(lint_globals(file, facts)),
        scopes_(file.stages.size()) {}
  void run();

 private:
  void begin(size_t at);
  void begin_with(const Stage& stage, const std::string& base);
  void trigger(const SourceLine& line);
  void check_image(const Stage& stage, const std::string& name, const std::string& platform);
  void step(const Instruction& in);
  void take_environment(const Instruction& in);
  void take_arguments(const Instruction& in);
  void check_program(const Instruction& in);
  void check_folder(const Instruction& in);
  void check_ports(const Instruction& in);
  void check_copy(const Instruction& in);
  void read_ignore();
  void check_source(const Instruction& in, const std::string& source);
  void check_format(const Instruction& in);
  /// "" when it is not to be had; variables that are missing are told.
  std::string expand(const Instruction& in, const std::string& text, bool is_content = false);
  void add(std::string_view rule, const Instruction& in, std::string text, int shown = 0) {
    if (!triggered_) out_.add(rule, in.line, std::move(text), shown);
  }

  const Dockerfile& file_;
  const LintFacts& facts_;
  LintWarnings& out_;
  const Variables globals_;
  std::vector<Scope> scopes_;
  Scope scope_;
  std::map<Word, int> once_;  // the line of the last one
  PathPatterns ignore_;       // empty: nothing is said of it
  bool ignores_all_ = false;
  bool triggered_ = false;  // an instruction that stands in another file or stage
};

std::string StepChecks::expand(const Instruction& in, const std::string& text, bool is_content) {
  std::set<std::string> missing;
  const Variables look = [&](const std::string& name) -> std::optional<std::string> {
    const auto it = scope_.variables.find(name);
    if (it != scope_.variables.end()) return it->second;
    missing.insert(name);
    return std::nullopt;
  };
  const auto out = is_content ? expand_text(text, look) : expand_word(text, file_.escape, look);
  std::vector<std::string> known;
  for (const auto& name : missing) {
    if (!scope_.complete || scope_.arguments.contains(name)) continue;
    if (known.empty() && out_.suggests())
      for (const auto& [other, value] : scope_.variables) known.push_back(other);
    const std::string meant = out_.meant(name, known);
    add("UndefinedVar", in,
        "Usage of undefined variable '$" + name + "'" +
            (meant.empty() ? "" : " (did you mean $" + meant + "?)"));
  }
  return out.value_or("");
}

void StepChecks::check_image(const Stage& stage, const std::string& name, const std::string& platform) {
  const auto wanted = expand_word(stage.from.flag("platform"), file_.escape, globals_);
  const auto expected = parse_platform(
      wanted && !wanted->empty() ? *wanted : globals_("TARGETPLATFORM").value_or(host_platform().text()));
  const auto actual = parse_platform(platform);
  if (platform.empty() || !expected || !actual ||
      (expected->os == actual->os && expected->architecture == actual->architecture))
    return;
  add("InvalidBaseImagePlatform", stage.from,
      "Base image " + name + " was pulled with platform \"" + actual->text() + "\", expected \"" +
          expected->text() + "\" for current build");
}

// What a base left for those who begin with it: its variables count, its style is not this stage's.
void StepChecks::trigger(const SourceLine& line) {
  const auto in = parse_instruction(line, file_.escape, "ONBUILD");
  triggered_ = true;
  if (in) step(*in);
  triggered_ = false;
}

void StepChecks::begin_with(const Stage& stage, const std::string& base) {
  const auto image = facts_.images.find(base);
  scope_.complete = base == "scratch" || image != facts_.images.end();
  scope_.variables["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  if (image == facts_.images.end()) return;
  for (const auto& variable : image->second.env) {
    const size_t equals = variable.find('=');
    scope_.variables[variable.substr(0, equals)] =
        equals == std::string::npos ? "" : variable.substr(equals + 1);
  }
  scope_.has_shell = image->second.has_shell;
  check_image(stage, base, image->second.platform);
  for (const auto& text : image->second.on_build)
    if (const auto source = read_dockerfile(text, "ONBUILD"))
      for (const auto& line : source->lines) trigger(line);
}

void StepChecks::begin(size_t at) {
  const Stage& stage = file_.stages[at];
  const std::string base = expand_word(stage.base, file_.escape, globals_).value_or("");
  scope_ = {};
  once_.clear();
  const auto other = base.empty() ? std::nullopt : stage_of_base(file_, base, at);
  if (!other) return begin_with(stage, base);
  scope_ = scopes_[*other];
  for (const auto& step : file_.stages[*other].steps)
    if (step.word == Word::kOnbuild) trigger({step.line, step.rest, step.heredocs});
}

void StepChecks::run() {
  // Variables of all stages: a file made to be large is not checked whole.
  static constexpr size_t kMostHeld = 1'000'000;
  read_ignore();
  size_t held = 0;
  for (size_t at = 0; at < file_.stages.size() && held < kMostHeld; ++at) {
    if (facts_.plan && !facts_.plan->stages[at].wanted) continue;
    begin(at);
    for (const auto& in : file_.stages[at].steps) step(in);
    held += scope_.variables.size();
    scopes_[at] = scope_;
  }
}

void StepChecks::step(const Instruction& in) {
  switch (in.word) {
    case Word::kEnv:
    case Word::kLabel:
      return take_environment(in);
    case Word::kArg:
      return take_arguments(in);
    case Word::kCmd:
    case Word::kEntrypoint:
    case Word::kHealthcheck:
      return check_program(in);
    case Word::kShell:
      scope_.has_shell = true;
      return;
    case Word::kWorkdir:
      return check_folder(in);
    case Word::kExpose:
      return check_ports(in);
    case Word::kAdd:
    case Word::kCopy:
      return check_copy(in);
    case Word::kRun:
      for (const auto& [flag, value] : in.flags) (void)expand(in, value);
      return;
    case Word::kUser:
    case Word::kStopsignal:
      (void)expand(in, in.rest);
      return;
    case Word::kVolume:
      for (const auto& path : in.args) (void)expand(in, path);
      return;
    default:
      return;
  }
}

void StepChecks::check_format(const Instruction& in) {
  const auto words = dockerfile_words(in.rest, file_.escape);
  if (words.empty() || words[0].contains('=')) return;
  const std::string word = out_.written(in.line);
  add("LegacyKeyValueFormat", in,
      "\"" + word + " key=value\" should be used instead of legacy \"" + word + " key value\" format");
}

void StepChecks::take_environment(const Instruction& in) {
  std::vector<std::pair<std::string, std::string>> values;  // each sees what was before this instruction
  for (const auto& [name, value] : in.pairs) {
    std::string key = expand(in, name);
    values.emplace_back(std::move(key), expand(in, value));
  }
  if (!in.rest.empty()) check_format(in);
  if (in.word != Word::kEnv) return;
  for (auto& [name, value] : values) {
    if (names_a_secret(name))
      add("SecretsUsedInArgOrEnv", in,
          "Do not use ARG or ENV instructions for sensitive data (ENV \"" + name + "\")");
    scope_.variables[name] = std::move(value);
  }
}

void StepChecks::take_arguments(const Instruction& in) {
  for (size_t i = 0; i < in.pairs.size(); ++i) {
    const auto& [name, text] = in.pairs[i];
    if (names_a_secret(name))
      add("SecretsUsedInArgOrEnv", in,
          "Do not use ARG or ENV instructions for sensitive data (ARG \"" + name + "\")");
    auto value = facts_.given ? facts_.given(name) : std::nullopt;
    if (!value) value = in.has_value[i] ? std::optional(expand(in, text)) : globals_(name);
    if (value) scope_.variables[name] = *value;
    scope_.arguments.insert(name);
  }
}

void StepChecks::check_program(const Instruction& in) {
  const std::string word = out_.written(in.line);
  if (in.word != Word::kHealthcheck && !in.exec_form && !scope_.has_shell)
    add("JSONArgsRecommended", in,
        "JSON arguments recommended for " + word + " to prevent unintended behavior related to OS signals");
  if (triggered_) return;
  const auto [earlier, first] = once_.try_emplace(in.word, in.line);
  if (!first)  // the earlier one has no effect
    add("MultipleInstructionsDisallowed", in,
        "Multiple " + word +
            " instructions should not be used in the same stage because only the last one will be used",
        earlier->second);
  earlier->second = in.line;
}

void StepChecks::check_folder(const Instruction& in) {
  const std::string path = expand(in, in.rest);
  if (!scope_.has_folder && !path.starts_with('/'))
    add("WorkdirRelativePath", in,
        "Relative workdir \"" + path + "\" can have unexpected results if the base image changes");
  scope_.has_folder = true;
}

void StepChecks::check_ports(const Instruction& in) {
  const Variables look = [this](const std::string& name) {
    const auto it = scope_.variables.find(name);
    return it == scope_.variables.end() ? std::nullopt : std::optional(it->second);
  };
  for (const auto& word : in.args) {
    const auto ports = expand_words(word, file_.escape, look);
    if (!ports) continue;
    for (const auto& text : *ports) {
      const ExposedPort port = split_exposed(text);
      if (port.protocol != lower(port.protocol))
        add("ExposeProtoCasing", in,
            "Defined protocol '" + text + "' in EXPOSE instruction should be lowercase");
      if (!port.address.empty() || !port.host.empty())
        add("ExposeInvalidFormat", in,
            "EXPOSE instruction should not define an IP address or host-port mapping, found '" + text + "'");
    }
  }
}

void StepChecks::check_copy(const Instruction& in) {
  for (const auto& [flag, value] : in.flags)
    if (flag != "from") (void)expand(in, value);
  for (const auto& doc : in.heredocs)
    if (doc.expand) (void)expand(in, doc.content, true);
  for (const auto& word : in.args) {
    if (std::ranges::find(in.heredocs, word, &Heredoc::word) != in.heredocs.end()) continue;
    const std::string path = expand(in, word);
    if (&word != &in.args.back() && in.flag("from").empty()) check_source(in, path);
  }
}

// With an exception in .dockerignore nothing is said: a folder may be left out, and something in it not.
void StepChecks::read_ignore() {
  for (const auto& line : facts_.ignore) {
    const auto pattern = trim(line);
    if (pattern.starts_with('!')) return;
    ignores_all_ |= pattern == "*" || pattern == "**" || pattern == "**/*";
  }
  if (auto patterns = PathPatterns::parse(join(facts_.ignore, "\n"))) ignore_ = std::move(*patterns);
}

void StepChecks::check_source(const Instruction& in, const std::string& source) {
  if (ignore_.empty() || source.empty() || source.contains("://") || source.starts_with("git@")) return;
  const std::string path = clean_path(source);
  if (path.empty() ? ignores_all_ : ignore_.match(path))
    add("CopyIgnoredFile", in,
        "Attempting to " + std::string(in.word == Word::kAdd ? "Add" : "Copy") + " file \"" +
            (path.empty() ? "." : path) + "\" that is excluded by .dockerignore");
}

}  // namespace

void check_steps(const Dockerfile& file, const LintFacts& facts, LintWarnings& out) {
  StepChecks(file, facts, out).run();
}

}  // namespace panal
