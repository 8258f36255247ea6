#include <algorithm>

#include "base/text.h"
#include "dockerfile/lint/rules.h"

namespace panal {

namespace {

// Those of the file itself: --label adds one to the target, which stands nowhere.
std::vector<const Instruction*> own_steps(const Stage& stage) {
  std::vector<const Instruction*> out;
  for (const auto& step : stage.steps)
    if (step.line != stage.from.line) out.push_back(&step);
  return out;
}

void check_casing(const Dockerfile& file, LintWarnings& out) {
  std::vector<int> lines;
  for (const auto& stage : file.stages) {
    lines.push_back(stage.from.line);
    for (const Instruction* step : own_steps(stage)) lines.push_back(step->line);
  }
  int small = 0, large = 0;
  for (const int line : lines) {
    const std::string word = out.written(line);
    if (word == lower(word))
      ++small;
    else if (word == upper(word))
      ++large;
  }
  const bool mostly_small = small > large;
  for (const int line : lines) {
    const std::string word = out.written(line);
    if (word == (mostly_small ? lower(word) : upper(word))) continue;
    out.add("ConsistentInstructionCasing", line,
            "Command '" + word + "' should match the case of the command majority (" +
                (mostly_small ? "lowercase" : "uppercase") + ")");
  }
}

void check_stage_names(const Dockerfile& file, LintWarnings& out) {
  std::set<std::string> seen;
  for (const auto& stage : file.stages) {
    if (stage.name.empty()) continue;
    const int line = stage.from.line;
    const std::string from = out.written(line), as = stage.from.args[1], name = stage.from.args[2];
    if (name != lower(name))
      out.add("StageNameCasing", line, "Stage name '" + name + "' should be lowercase");
    const bool small = from == lower(from);
    if ((small || from == upper(from)) && as != (small ? lower(as) : upper(as)))
      out.add("FromAsCasing", line, "'" + as + "' and '" + from + "' keywords' casing do not match");
    if (stage.name == "context" || stage.name == "scratch")
      out.add("ReservedStageName", line,
              "Stage name should not use the same name as reserved stage \"" + stage.name + "\"");
    if (!seen.insert(stage.name).second)
      out.add("DuplicateStageName", line,
              "Duplicate stage name \"" + stage.name + "\", stage names should be unique");
  }
}

// A comment right above a stage or an argument is its description, and begins with its name.
class Descriptions {
 public:
  Descriptions(const DockerfileSource& source, LintWarnings& out) : out_(out) {
    for (const auto& line : source.lines)
      if (!line.comments.empty()) above_[line.line] = line.comments.back();
  }
  void check(const Instruction& in, const std::vector<std::string>& names) {
    const auto comment = above_.find(in.line);
    if (comment == above_.end() || names.empty()) return;
    const std::string first = comment->second.substr(0, comment->second.find(' '));
    if (std::ranges::find(names, first) != names.end()) return;
    out_.add("InvalidDefinitionDescription", in.line,
             "Comment for " + std::string(word_name(in.word)) + " should follow the format: `# " +
                 (names.size() > 1 ? "<arg_key>" : names[0]) + " <description>`");
  }
  void check_arguments(const Instruction& in) {
    std::vector<std::string> names;
    for (const auto& [name, value] : in.pairs) names.push_back(name);
    check(in, names);
  }

 private:
  LintWarnings& out_;
  std::map<int, std::string> above_;
};

}  // namespace

void check_text(const Dockerfile& file, const DockerfileSource& source, LintWarnings& out) {
  for (const auto& line : source.lines)
    if (line.empty_continuation)
      out.add("NoEmptyContinuation", line.line, "Empty continuation line", line.last_line);
  check_casing(file, out);
  check_stage_names(file, out);
  Descriptions descriptions(source, out);
  for (const auto& in : file.arguments) descriptions.check_arguments(in);
  for (const auto& stage : file.stages) {
    if (!stage.name.empty()) descriptions.check(stage.from, {stage.name});
    for (const Instruction* step : own_steps(stage)) {
      if (step->word == Word::kArg) descriptions.check_arguments(*step);
      if (step->word == Word::kMaintainer)
        out.add("MaintainerDeprecated", step->line,
                "Maintainer instruction is deprecated in favor of using label");
    }
  }
}

}  // namespace panal
