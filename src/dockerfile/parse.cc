#include "dockerfile/parse.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/json.h"
#include "base/suggest.h"
#include "base/text.h"

namespace panal {

namespace {

enum class ArgumentForm {
  kWords,        // FROM, EXPOSE: words
  kText,         // USER, WORKDIR: the rest of the line
  kShellOrExec,  // CMD, RUN: a shell command or a JSON array
  kWordsOrExec,  // COPY, VOLUME: words or a JSON array
  kPairs,        // ENV, LABEL
  kArguments     // ARG
};

struct InstructionSyntax {
  Keyword keyword;
  std::string_view name;
  ArgumentForm form;
  std::vector<std::string_view> flags;
};

const std::array<InstructionSyntax, 18>& instruction_syntaxes() {
  static const std::array<InstructionSyntax, 18> kSyntaxes{{
      {Keyword::kAdd,
       "ADD",
       ArgumentForm::kWordsOrExec,
       {"chown", "chmod", "link", "checksum", "keep-git-dir", "exclude", "unpack"}},
      {Keyword::kArg, "ARG", ArgumentForm::kArguments, {}},
      {Keyword::kCmd, "CMD", ArgumentForm::kShellOrExec, {}},
      {Keyword::kCopy,
       "COPY",
       ArgumentForm::kWordsOrExec,
       {"from", "chown", "chmod", "link", "parents", "exclude"}},
      {Keyword::kEntrypoint, "ENTRYPOINT", ArgumentForm::kShellOrExec, {}},
      {Keyword::kEnv, "ENV", ArgumentForm::kPairs, {}},
      {Keyword::kExpose, "EXPOSE", ArgumentForm::kWords, {}},
      {Keyword::kFrom, "FROM", ArgumentForm::kWords, {"platform"}},
      {Keyword::kHealthcheck,
       "HEALTHCHECK",
       ArgumentForm::kText,
       {"interval", "timeout", "start-period", "start-interval", "retries"}},
      {Keyword::kLabel, "LABEL", ArgumentForm::kPairs, {}},
      {Keyword::kMaintainer, "MAINTAINER", ArgumentForm::kText, {}},
      {Keyword::kOnbuild, "ONBUILD", ArgumentForm::kText, {}},
      {Keyword::kRun, "RUN", ArgumentForm::kShellOrExec, {"mount", "network", "security"}},
      {Keyword::kShell, "SHELL", ArgumentForm::kShellOrExec, {}},
      {Keyword::kStopsignal, "STOPSIGNAL", ArgumentForm::kText, {}},
      {Keyword::kUser, "USER", ArgumentForm::kText, {}},
      {Keyword::kVolume, "VOLUME", ArgumentForm::kWordsOrExec, {}},
      {Keyword::kWorkdir, "WORKDIR", ArgumentForm::kText, {}},
  }};
  return kSyntaxes;
}

std::vector<std::string> instruction_names() {
  std::vector<std::string> out;
  for (const auto& syntax : instruction_syntaxes()) out.emplace_back(syntax.name);
  return out;
}

bool is_blank(char c) { return c == ' ' || c == '\t'; }

// Removes the first word and the blanks around it from `text`, and returns the word.
std::string_view next_word(std::string_view& text) {
  while (!text.empty() && is_blank(text[0])) text.remove_prefix(1);
  size_t end = 0;
  while (end < text.size() && !is_blank(text[end])) ++end;
  const auto out = text.substr(0, end);
  text.remove_prefix(end);
  while (!text.empty() && is_blank(text[0])) text.remove_prefix(1);
  return out;
}

Error invalid(std::string message) { return {Code::kInvalid, std::move(message)}; }

// Parses a JSON array of strings. Returns nullopt for text that is not a JSON array, which selects the shell
// form.
Result<std::optional<std::vector<std::string>>> parse_json_strings(std::string_view text) {
  text = trim(text);
  if (!text.starts_with('[') || !text.ends_with(']')) return std::nullopt;
  const auto parsed = parse_json(text);
  if (!parsed || !parsed->is_array()) return std::nullopt;
  std::vector<std::string> out;
  for (const auto& item : parsed->get_array()) {
    if (!item.is_string())
      return fail(invalid("when using JSON array syntax, arrays must be comprised of strings only"));
    out.emplace_back(item.get_string());
  }
  return out;
}

// Parses the arguments of ENV and LABEL: "a=b c=d", or the legacy form "name value with spaces".
Result<> parse_key_value_pairs(Instruction& instruction, const std::string& name, char escape) {
  const auto words = split_dockerfile_words(instruction.rest, escape);
  if (words.empty()) return fail(invalid(name + " requires at least one argument"));
  if (words[0].find('=') == std::string::npos) {
    std::string_view rest = instruction.rest;
    const std::string key(next_word(rest));
    if (rest.empty()) return fail(invalid(name + " must have two arguments"));
    instruction.pairs.emplace_back(key, std::string(rest));
    return {};
  }
  for (const auto& word : words) {
    const size_t equals = word.find('=');
    if (equals == std::string::npos)
      return fail(
          invalid("Syntax error - can't find = in \"" + word + "\". Must be of the form: name=value"));
    if (equals == 0) return fail(invalid(name + " names can not be blank"));
    instruction.pairs.emplace_back(word.substr(0, equals), word.substr(equals + 1));
  }
  return {};
}

Result<> parse_arg_declarations(Instruction& instruction, char escape) {
  for (const auto& word : split_dockerfile_words(instruction.rest, escape)) {
    const size_t equals = word.find('=');
    if (equals == 0) return fail(invalid("ARG names can not be blank"));
    instruction.pairs.emplace_back(word.substr(0, equals),
                                   equals == std::string::npos ? "" : word.substr(equals + 1));
    instruction.has_value.push_back(equals != std::string::npos);
  }
  if (instruction.pairs.empty()) return fail(invalid("ARG requires at least one argument"));
  return {};
}

// Sets `args` to the Test field of the Docker API: ["NONE"], ["CMD", args...] or ["CMD-SHELL", line].
Result<> parse_healthcheck(Instruction& instruction) {
  std::string_view rest = instruction.rest;
  const std::string kind = upper(next_word(rest));
  if (kind.empty()) return fail(invalid("HEALTHCHECK requires at least one argument"));
  if (kind == "NONE") {
    if (!rest.empty()) return fail(invalid("HEALTHCHECK NONE takes no arguments"));
    instruction.args = {"NONE"};
    return {};
  }
  if (kind != "CMD") return fail(invalid("Unknown type \"" + kind + "\" in HEALTHCHECK (try CMD)"));
  if (rest.empty()) return fail(invalid("Missing command after HEALTHCHECK CMD"));
  TRY(auto list, parse_json_strings(rest));
  if (list) {
    instruction.args = std::move(*list);
    instruction.exec_form = true;
    instruction.args.insert(instruction.args.begin(), "CMD");
  } else {
    instruction.args = {"CMD-SHELL", std::string(rest)};
  }
  return {};
}

Result<Instruction> parse_instruction_text(const SourceLine& line, char escape);

// Fails unless the trigger of an ONBUILD is a valid instruction that may be a trigger.
Result<> check_onbuild(const Instruction& instruction, char escape) {
  std::string_view rest = instruction.rest;
  const std::string trigger = upper(next_word(rest));
  if (trigger.empty()) return fail(invalid("ONBUILD requires at least one argument"));
  if (trigger == "ONBUILD") return fail(invalid("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed"));
  if (trigger == "FROM" || trigger == "MAINTAINER")
    return fail(invalid(trigger + " isn't allowed as an ONBUILD trigger"));
  TRYV(parse_instruction_text({instruction.line, instruction.rest, instruction.heredocs}, escape));
  return {};
}

// Checks the arguments. It also sets `args` for the instructions whose form is kText, except ONBUILD.
Result<> validate_instruction(Instruction& instruction, const InstructionSyntax& syntax, char escape) {
  const std::string keyword(syntax.name);
  switch (instruction.keyword) {
    case Keyword::kFrom:
      if (instruction.args.size() != 1 &&
          !(instruction.args.size() == 3 && lower(instruction.args[1]) == "as"))
        return fail(invalid("FROM requires either one or three arguments"));
      return {};
    case Keyword::kAdd:
    case Keyword::kCopy:
      if (instruction.args.empty())
        return fail(invalid(keyword +
                            " requires at least two arguments, but no arguments were provided. Source "
                            "could not be determined."));
      if (instruction.args.size() == 1)
        return fail(invalid(keyword +
                            " requires at least two arguments, but only one was provided. Destination "
                            "could not be determined."));
      if (std::ranges::find(instruction.heredocs, instruction.args.back(), &Heredoc::token) !=
          instruction.heredocs.end())
        return fail(invalid(keyword + " cannot accept a heredoc as a destination"));
      return {};
    case Keyword::kRun:
      if (instruction.rest.empty()) return fail(invalid("RUN requires at least one argument"));
      return {};
    case Keyword::kShell:
      if (!instruction.exec_form) return fail(invalid("SHELL requires the arguments to be in JSON form"));
      if (instruction.args.empty()) return fail(invalid("SHELL requires at least one argument"));
      return {};
    case Keyword::kExpose:
    case Keyword::kVolume:
      if (instruction.args.empty()) return fail(invalid(keyword + " requires at least one argument"));
      if (std::ranges::find(instruction.args, "") != instruction.args.end())
        return fail(invalid(keyword + " specified can not be an empty string"));
      return {};
    case Keyword::kHealthcheck:
      return parse_healthcheck(instruction);
    case Keyword::kOnbuild:
      return check_onbuild(instruction, escape);
    case Keyword::kMaintainer:
    case Keyword::kUser:
    case Keyword::kWorkdir:
    case Keyword::kStopsignal:
      if (instruction.rest.empty()) return fail(invalid(keyword + " requires exactly one argument"));
      instruction.args = {instruction.rest};
      return {};
    case Keyword::kArg:
    case Keyword::kCmd:
    case Keyword::kEntrypoint:
    case Keyword::kEnv:
    case Keyword::kLabel:
      return {};
  }
  return {};
}

// Removes quotes and escapes from a flag, as a shell would.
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

// Validates one "--name[=value]" against the flags of the instruction, and appends it to `instruction.flags`.
Result<> parse_flag(Instruction& instruction, const InstructionSyntax& syntax, const std::string& flag) {
  static const std::set<std::string_view> kBoolFlags = {"link", "parents", "keep-git-dir", "unpack"};
  const size_t equals = flag.find('=');
  const std::string written = flag.substr(0, equals), key = written.substr(2);
  std::string value = equals == std::string::npos ? "" : flag.substr(equals + 1);
  if (std::ranges::find(syntax.flags, std::string_view(key)) == syntax.flags.end()) {
    const std::vector<std::string> known(syntax.flags.begin(), syntax.flags.end());
    return fail(invalid("unknown flag: " + written.substr(0, 128) + did_you_mean(key, known)));
  }
  const bool is_bool = kBoolFlags.contains(key);
  // Only a boolean flag may omit "=", and only the other flags may have an empty value.
  if (equals == std::string::npos ? !is_bool : is_bool && value.empty())
    return fail(invalid("missing a value on flag: " + written));
  // Only --mount and --exclude may be repeated.
  const auto has_same_name = [&key](const auto& other) { return other.first == key; };
  if (key != "mount" && key != "exclude" && std::ranges::any_of(instruction.flags, has_same_name))
    return fail(invalid("duplicate flag specified: " + written));
  if (is_bool) {
    const std::string word = equals == std::string::npos ? "true" : lower(value);
    if (word != "true" && word != "false")
      return fail(invalid("expecting boolean value for flag " + written + ", not: " + value.substr(0, 64)));
    value = word;
  }
  instruction.flags.emplace_back(key, std::move(value));
  return {};
}

// Flags precede the arguments, and "--" ends them. CMD and ENTRYPOINT have no flags.
Result<> parse_flags(Instruction& instruction, const InstructionSyntax& syntax, std::string_view& rest,
                     char escape) {
  const bool is_command = instruction.keyword == Keyword::kCmd || instruction.keyword == Keyword::kEntrypoint;
  while (!is_command && rest.starts_with("--")) {
    const std::string word = split_dockerfile_words(rest, escape)[0];
    rest.remove_prefix(word.size());
    while (!rest.empty() && is_blank(rest[0])) rest.remove_prefix(1);
    if (word == "--") return {};
    TRYV(parse_flag(instruction, syntax, without_quotes(word, escape)));
  }
  return {};
}

// Fills `args` or `pairs` from `instruction.rest`, according to the form of the instruction.
Result<> parse_arguments(Instruction& instruction, const InstructionSyntax& syntax, char escape) {
  const std::string keyword(syntax.name);
  switch (syntax.form) {
    case ArgumentForm::kPairs:
      return parse_key_value_pairs(instruction, keyword, escape);
    case ArgumentForm::kArguments:
      return parse_arg_declarations(instruction, escape);
    case ArgumentForm::kText:
      return {};
    case ArgumentForm::kWords:
      instruction.args = split_dockerfile_words(instruction.rest, escape);
      return {};
    case ArgumentForm::kShellOrExec:
    case ArgumentForm::kWordsOrExec:
      break;
  }
  // The two remaining forms accept a JSON array, unless the instruction has a here-document.
  if (instruction.heredocs.empty()) {
    TRY(auto list, parse_json_strings(instruction.rest));
    instruction.exec_form = list.has_value();
    if (list) instruction.args = std::move(*list);
  }
  if (instruction.exec_form) return {};
  if (syntax.form == ArgumentForm::kShellOrExec)
    instruction.args = {instruction.rest};
  else
    instruction.args = split_dockerfile_words(instruction.rest, escape);
  return {};
}

Result<Instruction> parse_instruction_text(const SourceLine& line, char escape) {
  Instruction instruction;
  instruction.line = line.line;
  instruction.heredocs = line.heredocs;
  std::string_view rest = line.text;
  const std::string written(next_word(rest));
  const std::string keyword = upper(written);
  const auto syntax =
      std::ranges::find(instruction_syntaxes(), std::string_view(keyword), &InstructionSyntax::name);
  if (syntax == instruction_syntaxes().end())
    return fail(invalid("unknown instruction: " + written.substr(0, 128) +
                        did_you_mean(keyword, instruction_names())));
  instruction.keyword = syntax->keyword;
  instruction.text = keyword + (rest.empty() ? "" : " " + std::string(rest));
  TRYV(parse_flags(instruction, *syntax, rest, escape));
  instruction.rest = rest;
  TRYV(parse_arguments(instruction, *syntax, escape));
  TRYV(validate_instruction(instruction, *syntax, escape));
  return instruction;
}

bool is_valid_stage_name(const std::string& name) {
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

std::string_view keyword_name(Keyword keyword) {
  return std::ranges::find(instruction_syntaxes(), keyword, &InstructionSyntax::keyword)->name;
}

Result<Instruction> parse_instruction(const SourceLine& line, char escape, const SourceFile& source_file) {
  auto instruction = parse_instruction_text(line, escape);
  if (!instruction) return fail(source_file.locate(line.line, instruction.error()));
  return instruction;
}

Result<Dockerfile> parse_dockerfile(std::string_view text, const SourceFile& source_file) {
  TRY(auto source, read_dockerfile(text, source_file));
  Dockerfile out;
  out.escape = source.escape;
  out.warnings = std::move(source.warnings);
  for (const auto& line : source.lines) {
    TRY(auto instruction, parse_instruction(line, out.escape, source_file));
    const auto error_at = [&](std::string message) {
      return fail(source_file.locate(instruction.line, invalid(std::move(message))));
    };
    if (instruction.keyword == Keyword::kFrom) {
      Stage stage;
      stage.base = instruction.args[0];
      if (instruction.args.size() == 3) {
        stage.name = lower(instruction.args[2]);
        if (!is_valid_stage_name(stage.name))
          return error_at("invalid name for build stage: \"" + instruction.args[2] +
                          "\", name can't start with a number or contain symbols");
      }
      stage.from = std::move(instruction);
      out.stages.push_back(std::move(stage));
    } else if (!out.stages.empty()) {
      out.stages.back().steps.push_back(std::move(instruction));
    } else if (instruction.keyword == Keyword::kArg) {
      out.arguments.push_back(std::move(instruction));
    } else {
      return error_at("no build stage in current context");
    }
  }
  if (out.stages.empty()) return fail(invalid("dockerfile contains no stages to build"));
  return out;
}

}  // namespace panal
