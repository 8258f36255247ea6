// Lint rules for how a Dockerfile is written: casing, stage names, descriptions and deprecated syntax.
#include <algorithm>

#include "base/text.h"
#include "dockerfile/lint/rules.h"

namespace panal {

namespace {

// Returns the steps that appear in the file. --label adds a step that does not.
std::vector<const Instruction*> written_steps(const Stage& stage) {
  std::vector<const Instruction*> steps;
  for (const auto& step : stage.steps)
    if (step.line != stage.from.line) steps.push_back(&step);
  return steps;
}

// Warns about each keyword that is not in the letter case of the majority. A tie counts as upper case.
void check_casing(const Dockerfile& file, LintWarnings& warnings) {
  std::vector<int> lines;
  for (const auto& stage : file.stages) {
    lines.push_back(stage.from.line);
    for (const Instruction* step : written_steps(stage)) lines.push_back(step->line);
  }
  int lower_count = 0, upper_count = 0;
  for (const int line : lines) {
    const std::string keyword = warnings.written_keyword(line);
    if (keyword == lower(keyword))
      ++lower_count;
    else if (keyword == upper(keyword))
      ++upper_count;
  }
  const bool mostly_lower = lower_count > upper_count;
  for (const int line : lines) {
    const std::string keyword = warnings.written_keyword(line);
    if (keyword == (mostly_lower ? lower(keyword) : upper(keyword))) continue;
    warnings.add("ConsistentInstructionCasing", line,
                 "Command '" + keyword + "' should match the case of the command majority (" +
                     (mostly_lower ? "lowercase" : "uppercase") + ")");
  }
}

void check_stage_names(const Dockerfile& file, LintWarnings& warnings) {
  std::set<std::string> seen;
  for (const auto& stage : file.stages) {
    if (stage.name.empty()) continue;
    const int line = stage.from.line;
    const std::string from = warnings.written_keyword(line), as = stage.from.args[1],
                      name = stage.from.args[2];
    if (name != lower(name))
      warnings.add("StageNameCasing", line, "Stage name '" + name + "' should be lowercase");
    const bool is_lower = from == lower(from);
    // AS must have the case of FROM. A FROM in mixed case is left to check_casing().
    if ((is_lower || from == upper(from)) && as != (is_lower ? lower(as) : upper(as)))
      warnings.add("FromAsCasing", line, "'" + as + "' and '" + from + "' keywords' casing do not match");
    if (stage.name == "context" || stage.name == "scratch")
      warnings.add("ReservedStageName", line,
                   "Stage name should not use the same name as reserved stage \"" + stage.name + "\"");
    if (!seen.insert(stage.name).second)
      warnings.add("DuplicateStageName", line,
                   "Duplicate stage name \"" + stage.name + "\", stage names should be unique");
  }
}

// A comment directly above a stage or an argument is its description, and must start with its name.
class DescriptionChecks {
 public:
  DescriptionChecks(const DockerfileSource& source, LintWarnings& warnings) : warnings_(warnings) {
    for (const auto& line : source.lines)
      if (!line.comments.empty()) comments_[line.line] = line.comments.back();
  }
  // Warns if the last comment above the instruction starts with none of `names`.
  void check(const Instruction& instruction, const std::vector<std::string>& names) {
    const auto comment = comments_.find(instruction.line);
    if (comment == comments_.end() || names.empty()) return;
    const std::string first = comment->second.substr(0, comment->second.find(' '));
    if (std::ranges::find(names, first) != names.end()) return;
    warnings_.add("InvalidDefinitionDescription", instruction.line,
                  "Comment for " + std::string(keyword_name(instruction.keyword)) +
                      " should follow the format: `# " + (names.size() > 1 ? "<arg_key>" : names[0]) +
                      " <description>`");
  }
  void check_arguments(const Instruction& instruction) {
    std::vector<std::string> names;
    names.reserve(instruction.pairs.size());
    for (const auto& [name, value] : instruction.pairs) names.push_back(name);
    check(instruction, names);
  }

 private:
  LintWarnings& warnings_;
  std::map<int, std::string> comments_;
};

}  // namespace

void check_casing_and_naming(const Dockerfile& file, const DockerfileSource& source, LintWarnings& warnings) {
  for (const auto& line : source.lines)
    if (line.empty_continuation)
      warnings.add("NoEmptyContinuation", line.line, "Empty continuation line", line.last_line);
  check_casing(file, warnings);
  check_stage_names(file, warnings);
  DescriptionChecks descriptions(source, warnings);
  for (const auto& instruction : file.arguments) descriptions.check_arguments(instruction);
  for (const auto& stage : file.stages) {
    if (!stage.name.empty()) descriptions.check(stage.from, {stage.name});
    for (const Instruction* step : written_steps(stage)) {
      if (step->keyword == Keyword::kArg) descriptions.check_arguments(*step);
      if (step->keyword == Keyword::kMaintainer)
        warnings.add("MaintainerDeprecated", step->line,
                     "Maintainer instruction is deprecated in favor of using label");
    }
  }
}

}  // namespace panal
