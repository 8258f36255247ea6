// Parses a Dockerfile into stages and instructions, following the Dockerfile reference. It does not expand
// variables. Errors name the file and line: "Dockerfile:7: unknown instruction: RUNN (did you mean RUN?)".
#pragma once
#include <map>

#include "dockerfile/source.h"

namespace panal {

enum class Keyword {
  kAdd,
  kArg,
  kCmd,
  kCopy,
  kEntrypoint,
  kEnv,
  kExpose,
  kFrom,
  kHealthcheck,
  kLabel,
  kMaintainer,
  kOnbuild,
  kRun,
  kShell,
  kStopsignal,
  kUser,
  kVolume,
  kWorkdir
};

struct Instruction {
  Keyword keyword = Keyword::kRun;
  int line = 0;
  // The uppercase keyword and the rest as written, without the content of here-documents: "RUN make".
  std::string text;
  std::vector<std::pair<std::string, std::string>>
      flags;  // Name and value, such as {"from", "builder"}. A boolean flag without a value has "true".
  std::string rest;                                        // the text after the keyword and flags
  bool exec_form = false;                                  // the arguments are a JSON array
  std::vector<std::string> args;                           // the array's strings, or the words of `rest`
  std::vector<std::pair<std::string, std::string>> pairs;  // ENV, LABEL, ARG
  std::vector<bool> has_value;                             // for ARG: whether each pair has a default
  std::vector<Heredoc> heredocs;

  // Returns the last value of a flag, or "" if it is absent.
  std::string flag(std::string_view name) const;
};

struct Stage {
  Instruction from;
  std::string base, name;  // `base` is unexpanded; `name` is lowercase or ""
  std::vector<Instruction> steps;
};

struct Dockerfile {
  char escape = '\\';
  std::vector<Instruction> arguments;  // ARGs before the first FROM
  std::vector<Stage> stages;           // at least one
  std::vector<std::string> warnings;
};

Result<Dockerfile> parse_dockerfile(std::string_view text, const SourceFile& source_file = "Dockerfile");
// Parses a single instruction, such as an ONBUILD trigger or a --change of commit and import.
Result<Instruction> parse_instruction(const SourceLine& line, char escape, const SourceFile& source_file);
std::string_view keyword_name(Keyword keyword);

}  // namespace panal
