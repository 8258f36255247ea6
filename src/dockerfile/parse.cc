#include "dockerfile/parse.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/json.h"
#include "base/suggest.h"
#include "base/text.h"

namespace panal {

namespace {

enum class Form {
  kWords,        // ONBUILD's and FROM's: words
  kText,         // the whole rest
  kShellOrExec,  // CMD: text for a shell, or a JSON array
  kWordsOrExec,  // COPY: words, or a JSON array
  kPairs,        // ENV, LABEL
  kArguments     // ARG
};

struct Rule {
  Word word;
  std::string_view name;
  Form form;
  std::vector<std::string_view> flags;
};

const std::array<Rule, 18>& rules() {
  static const std::array<Rule, 18> kRules{{
      {Word::kAdd,
       "ADD",
       Form::kWordsOrExec,
       {"chown", "chmod", "link", "checksum", "keep-git-dir", "exclude", "unpack"}},
      {Word::kArg, "ARG", Form::kArguments, {}},
      {Word::kCmd, "CMD", Form::kShellOrExec, {}},
      {Word::kCopy, "COPY", Form::kWordsOrExec, {"from", "chown", "chmod", "link", "parents", "exclude"}},
      {Word::kEntrypoint, "ENTRYPOINT", Form::kShellOrExec, {}},
      {Word::kEnv, "ENV", Form::kPairs, {}},
      {Word::kExpose, "EXPOSE", Form::kWords, {}},
      {Word::kFrom, "FROM", Form::kWords, {"platform"}},
      {Word::kHealthcheck,
       "HEALTHCHECK",
       Form::kText,
       {"interval", "timeout", "start-period", "start-interval", "retries"}},
      {Word::kLabel, "LABEL", Form::kPairs, {}},
      {Word::kMaintainer, "MAINTAINER", Form::kText, {}},
      {Word::kOnbuild, "ONBUILD", Form::kText, {}},
      {Word::kRun, "RUN", Form::kShellOrExec, {"mount", "network", "security"}},
      {Word::kShell, "SHELL", Form::kShellOrExec, {}},
      {Word::kStopsignal, "STOPSIGNAL", Form::kText, {}},
      {Word::kUser, "USER", Form::kText, {}},
      {Word::kVolume, "VOLUME", Form::kWordsOrExec, {}},
      {Word::kWorkdir, "WORKDIR", Form::kText, {}},
  }};
  return kRules;
}

std::vector<std::string> instruction_names() {
  std::vector<std::string> out;
  for (const auto& rule : rules()) out.emplace_back(rule.name);
  return out;
}

bool blank(char c) { return c == ' ' || c == '\t'; }

std::string_view next_word(std::string_view& text) {
  while (!text.empty() && blank(text[0])) text.remove_prefix(1);
  size_t end = 0;
  while (end < text.size() && !blank(text[end])) ++end;
  const auto out = text.substr(0, end);
  text.remove_prefix(end);
  while (!text.empty() && blank(text[0])) text.remove_prefix(1);
  return out;
}

using Parsed = Result<>;
Error bad(std::string message) { return {Code::kInvalid, std::move(message)}; }

// A JSON array of strings; nothing when it is no JSON, which makes it shell form.
Result<std::optional<std::vector<std::string>>> json_strings(std::string_view text) {
  text = trim(text);
  if (!text.starts_with('[') || !text.ends_with(']')) return std::nullopt;
  const auto parsed = parse_json(text);
  if (!parsed || !parsed->is_array()) return std::nullopt;
  std::vector<std::string> out;
  for (const auto& item : parsed->get_array()) {
    if (!item.is_string())
      return fail(bad("when using JSON array syntax, arrays must be comprised of strings only"));
    out.emplace_back(item.get_string());
  }
  return out;
}

// ENV and LABEL: "a=b c=d", or the old "a b with blanks".
Parsed take_pairs(Instruction& in, const std::string& name, char escape) {
  const auto words = dockerfile_words(in.rest, escape);
  if (words.empty()) return fail(bad(name + " requires at least one argument"));
  if (words[0].find('=') == std::string::npos) {
    std::string_view rest = in.rest;
    const std::string key(next_word(rest));
    if (rest.empty()) return fail(bad(name + " must have two arguments"));
    in.pairs.emplace_back(key, std::string(rest));
    return {};
  }
  for (const auto& word : words) {
    const size_t equals = word.find('=');
    if (equals == std::string::npos)
      return fail(bad("Syntax error - can't find = in \"" + word + "\". Must be of the form: name=value"));
    if (equals == 0) return fail(bad(name + " names can not be blank"));
    in.pairs.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  return {};
}

Parsed take_arguments(Instruction& in, char escape) {
  for (const auto& word : dockerfile_words(in.rest, escape)) {
    const size_t equals = word.find('=');
    if (equals == 0) return fail(bad("ARG names can not be blank"));
    in.pairs.emplace_back(word.substr(0, equals), equals == std::string::npos ? "" : word.substr(equals + 1));
    in.has_value.push_back(equals != std::string::npos);
  }
  if (in.pairs.empty()) return fail(bad("ARG requires at least one argument"));
  return {};
}

Parsed check_healthcheck(Instruction& in) {
  std::string_view rest = in.rest;
  const std::string kind = upper(next_word(rest));
  if (kind.empty()) return fail(bad("HEALTHCHECK requires at least one argument"));
  if (kind == "NONE") {
    if (!rest.empty()) return fail(bad("HEALTHCHECK NONE takes no arguments"));
    in.args = {"NONE"};
    return {};
  }
  if (kind != "CMD") return fail(bad("Unknown type \"" + kind + "\" in HEALTHCHECK (try CMD)"));
  if (rest.empty()) return fail(bad("Missing command after HEALTHCHECK CMD"));
  TRY(auto list, json_strings(rest));
  if (list) {
    in.args = std::move(*list);
    in.exec_form = true;
    in.args.insert(in.args.begin(), "CMD");
  } else {
    in.args = {"CMD-SHELL", std::string(rest)};
  }
  return {};
}

Parsed check_onbuild(const Instruction& in, std::string_view name, char escape) {
  std::string_view rest = in.rest;
  const std::string trigger = upper(next_word(rest));
  if (trigger.empty()) return fail(bad("ONBUILD requires at least one argument"));
  if (trigger == "ONBUILD") return fail(bad("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed"));
  if (trigger == "FROM" || trigger == "MAINTAINER")
    return fail(bad(trigger + " isn't allowed as an ONBUILD trigger"));
  SourceLine line;
  line.line = in.line, line.text = in.rest, line.heredocs = in.heredocs;
  TRYV(parse_instruction(line, escape, name));
  return {};
}

Parsed check(Instruction& in, const Rule& rule, std::string_view name, char escape) {
  const std::string word(rule.name);
  const auto one = [&]() -> Parsed {
    if (in.rest.empty()) return fail(bad(word + " requires exactly one argument"));
    in.args = {in.rest};
    return {};
  };
  switch (in.word) {
    case Word::kFrom:
      if (in.args.size() != 1 && !(in.args.size() == 3 && lower(in.args[1]) == "as"))
        return fail(bad("FROM requires either one or three arguments"));
      return {};
    case Word::kAdd:
    case Word::kCopy:
      if (in.args.empty())
        return fail(bad(word + " requires at least two arguments, but no arguments were provided. Source "
                               "could not be determined."));
      if (in.args.size() == 1)
        return fail(bad(word + " requires at least two arguments, but only one was provided. Destination "
                               "could not be determined."));
      if (std::ranges::find(in.heredocs, in.args.back(), &Heredoc::word) != in.heredocs.end())
        return fail(bad(word + " cannot accept a heredoc as a destination"));
      return {};
    case Word::kRun:
    case Word::kCmd:
    case Word::kEntrypoint:
      if (in.word == Word::kRun && in.rest.empty()) return fail(bad("RUN requires at least one argument"));
      return {};
    case Word::kShell:
      if (!in.exec_form) return fail(bad("SHELL requires the arguments to be in JSON form"));
      if (in.args.empty()) return fail(bad("SHELL requires at least one argument"));
      return {};
    case Word::kExpose:
    case Word::kVolume:
      if (in.args.empty()) return fail(bad(word + " requires at least one argument"));
      if (std::ranges::find(in.args, "") != in.args.end())
        return fail(bad(word + " specified can not be an empty string"));
      return {};
    case Word::kHealthcheck:
      return check_healthcheck(in);
    case Word::kOnbuild:
      return check_onbuild(in, name, escape);
    case Word::kMaintainer:
    case Word::kUser:
    case Word::kWorkdir:
    case Word::kStopsignal:
      return one();
    case Word::kArg:
    case Word::kEnv:
    case Word::kLabel:
      return {};
  }
  return {};
}

// A flag's value as the shell would hand it over: quotes and escapes are gone.
std::string without_quotes(std::string_view word, char escape) {
  std::string out;
  char quote = 0;
  for (size_t i = 0; i < word.size(); ++i) {
    const char c = word[i];
    if (c == escape && i + 1 < word.size())
      out += word[++i];
    else if (c == quote)
      quote = 0;
    else if (!quote && (c == '"' || c == '\''))
      quote = c;
    else if (c != escape)
      out += c;
  }
  return out;
}

Parsed take_flag(Instruction& in, const Rule& rule, const std::string& flag) {
  static const std::set<std::string_view> kSwitches = {"link", "parents", "keep-git-dir", "unpack"};
  const size_t equals = flag.find('=');
  const std::string written = flag.substr(0, equals), key = written.substr(2);
  std::string value = equals == std::string::npos ? "" : flag.substr(equals + 1);
  if (std::ranges::find(rule.flags, std::string_view(key)) == rule.flags.end()) {
    const std::vector<std::string> known(rule.flags.begin(), rule.flags.end());
    return fail(bad("unknown flag: " + written.substr(0, 128) + did_you_mean(key, known)));
  }
  const bool is_switch = kSwitches.contains(key);
  if (equals == std::string::npos ? !is_switch : is_switch && value.empty())
    return fail(bad("missing a value on flag: " + written));
  const auto same = [&key](const auto& other) { return other.first == key; };
  if (key != "mount" && key != "exclude" && std::ranges::any_of(in.flags, same))
    return fail(bad("duplicate flag specified: " + written));
  if (is_switch) {
    const std::string word = equals == std::string::npos ? "true" : lower(value);
    if (word != "true" && word != "false")
      return fail(bad("expecting boolean value for flag " + written + ", not: " + value.substr(0, 64)));
    value = word;
  }
  in.flags.emplace_back(key, std::move(value));
  return {};
}

// Flags stand before everything else; "--" ends them. What a program is given has none.
Parsed take_flags(Instruction& in, const Rule& rule, std::string_view& rest, char escape) {
  const bool program = in.word == Word::kCmd || in.word == Word::kEntrypoint;
  while (!program && rest.starts_with("--")) {
    const std::string word = dockerfile_words(rest, escape)[0];
    rest.remove_prefix(word.size());
    while (!rest.empty() && blank(rest[0])) rest.remove_prefix(1);
    if (word == "--") return {};
    TRYV(take_flag(in, rule, without_quotes(word, escape)));
  }
  return {};
}

Parsed take_arguments_by_form(Instruction& in, const Rule& rule, char escape) {
  const std::string word(rule.name);
  switch (rule.form) {
    case Form::kPairs:
      return take_pairs(in, word, escape);
    case Form::kArguments:
      return take_arguments(in, escape);
    case Form::kText:
      return {};
    case Form::kWords:
      in.args = dockerfile_words(in.rest, escape);
      return {};
    case Form::kShellOrExec:
    case Form::kWordsOrExec:
      break;
  }
  if (in.heredocs.empty()) {
    TRY(auto list, json_strings(in.rest));
    in.exec_form = list.has_value();
    if (list) in.args = std::move(*list);
  }
  if (in.exec_form) return {};
  if (rule.form == Form::kShellOrExec)
    in.args = {in.rest};
  else
    in.args = dockerfile_words(in.rest, escape);
  return {};
}

Result<Instruction> parse_one(const SourceLine& line, char escape, std::string_view name) {
  Instruction in;
  in.line = line.line;
  in.heredocs = line.heredocs;
  std::string_view rest = line.text;
  const std::string written(next_word(rest));
  const std::string word = upper(written);
  const auto rule = std::ranges::find(rules(), std::string_view(word), &Rule::name);
  if (rule == rules().end())
    return fail(
        bad("unknown instruction: " + written.substr(0, 128) + did_you_mean(word, instruction_names())));
  in.word = rule->word;
  in.text = word + (rest.empty() ? "" : " " + std::string(rest));
  TRYV(take_flags(in, *rule, rest, escape));
  in.rest = rest;
  TRYV(take_arguments_by_form(in, *rule, escape));
  TRYV(check(in, *rule, name, escape));
  return in;
}

bool valid_stage_name(const std::string& name) {
  if (name.empty() || !std::islower(static_cast<unsigned char>(name[0]))) return false;
  return std::ranges::all_of(name, [](unsigned char c) {
    return std::islower(c) || std::isdigit(c) || c == '-' || c == '_' || c == '.';
  });
}

}  // namespace

std::string Instruction::flag(std::string_view name) const {
  for (auto it = flags.rbegin(); it != flags.rend(); ++it)
    if (it->first == name) return it->second;
  return "";
}

std::string_view word_name(Word word) { return std::ranges::find(rules(), word, &Rule::word)->name; }

Result<Instruction> parse_instruction(const SourceLine& line, char escape, std::string_view name) {
  auto in = parse_one(line, escape, name);
  const std::string place = std::string(name) + ":" + std::to_string(line.line);
  if (!in && !in.error().message.starts_with(place)) return fail(wrap(place, in.error()));
  return in;
}

Result<Dockerfile> parse_dockerfile(std::string_view text, std::string_view name) {
  TRY(auto source, read_dockerfile(text, name));
  Dockerfile out;
  out.escape = source.escape, out.warnings = std::move(source.warnings);
  for (const auto& line : source.lines) {
    TRY(auto in, parse_instruction(line, out.escape, name));
    const auto at = [&](std::string message) {
      return fail(bad(std::string(name) + ":" + std::to_string(in.line) + ": " + std::move(message)));
    };
    if (in.word == Word::kFrom) {
      Stage stage;
      stage.base = in.args[0];
      if (in.args.size() == 3) {
        stage.name = lower(in.args[2]);
        if (!valid_stage_name(stage.name))
          return at("invalid name for build stage: \"" + in.args[2] +
                    "\", name can't start with a number or contain symbols");
      }
      stage.from = std::move(in);
      out.stages.push_back(std::move(stage));
    } else if (!out.stages.empty()) {
      out.stages.back().steps.push_back(std::move(in));
    } else if (in.word == Word::kArg) {
      out.arguments.push_back(std::move(in));
    } else {
      return at("no build stage in current context");
    }
  }
  if (out.stages.empty()) return fail(bad("dockerfile contains no stages to build"));
  return out;
}

}  // namespace panal
