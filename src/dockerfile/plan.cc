#include "dockerfile/plan.h"

#include <algorithm>
#include <set>

#include "base/path.h"
#include "base/suggest.h"
#include "base/text.h"
#include "dockerfile/mounts.h"
#include "image/index.h"

namespace panal {

std::optional<size_t> find_stage(const Dockerfile& file, const std::string& name, size_t stage_index) {
  if (const auto named = find_base_stage(file, name, std::min(stage_index, file.stages.size()))) return named;
  const auto number = parse_int(name);
  if (number && *number >= 0 && static_cast<size_t>(*number) < stage_index)
    return static_cast<size_t>(*number);
  return std::nullopt;
}

std::optional<size_t> find_base_stage(const Dockerfile& file, const std::string& base, size_t stage_index) {
  const std::string lower_name = lower(base);
  for (size_t i = stage_index; i-- > 0;)
    if (!lower_name.empty() && file.stages[i].name == lower_name) return i;
  return std::nullopt;
}

static Result<size_t> find_target(const Dockerfile& file, const std::string& target) {
  if (target.empty()) return file.stages.size() - 1;
  if (const auto found = find_stage(file, target, file.stages.size())) return *found;
  std::vector<std::string> names;
  names.reserve(file.stages.size());
  for (const auto& stage : file.stages) names.push_back(stage.name);
  return fail(Code::kInvalid, "target stage \"" + target.substr(0, 128) + "\" could not be found" +
                                  did_you_mean(lower(target), names));
}

const std::vector<std::string>& platform_arg_names() {
  static const std::vector<std::string> kNames = {
      "BUILDPLATFORM", "BUILDOS",         "BUILDOSVERSION", "BUILDARCH",     "BUILDVARIANT", "TARGETPLATFORM",
      "TARGETOS",      "TARGETOSVERSION", "TARGETARCH",     "TARGETVARIANT", "TARGETSTAGE"};
  return kNames;
}

std::vector<std::string> global_arg_names(const Dockerfile& file) {
  std::vector<std::string> out = platform_arg_names();
  for (const auto& instruction : file.arguments)
    for (const auto& [name, value] : instruction.pairs) out.push_back(name);
  return out;
}

// Returns the stages and images that COPY --from and the mounts of RUN name. A COPY or a mount without one
// yields "", and a mount that is valid only after expansion is skipped.
static Result<std::vector<std::string>> step_sources(const Instruction& step) {
  std::vector<std::string> out;
  if (step.keyword == Keyword::kCopy) {
    out.push_back(step.flag("from"));
    if (out.back().contains('$'))
      return fail(Code::kInvalid,
                  "variable expansion is not supported for --from, define a new stage with FROM using ARG "
                  "from global scope as a workaround");
  }
  if (step.keyword != Keyword::kRun) return out;
  for (const auto& [flag, value] : step.flags) {
    if (flag != "mount") continue;
    auto mount = parse_run_mount(value);
    if (!mount && value.contains('$')) continue;  // it may be valid after expansion
    if (!mount) return fail(mount.error());
    if (mount->from.contains('$'))
      return fail(Code::kInvalid, "'from' doesn't support variable expansion, define alias stage instead");
    out.push_back(mount->from);
  }
  return out;
}

// Converts a source of COPY, ADD or a bind mount to a path in the context. Returns nullopt if it may refer to
// any path.
static std::optional<std::string> context_path(const std::string& source, char escape) {
  if (source.contains('$') || source.contains("**")) return std::nullopt;
  const auto path = expand_word(source, escape, [](const std::string&) { return std::nullopt; });
  const std::string clean = path ? clean_path(*path) : "";
  return clean.empty() ? std::nullopt : std::optional(clean);
}

// Adds the context paths that the step reads to `out`. Returns false if it may read any path.
static bool collect_context_paths(const Instruction& step, char escape, std::set<std::string>& out) {
  std::vector<std::string> sources;
  // The last argument is the destination. Heredocs and URLs are sources that do not come from the context.
  if ((step.keyword == Keyword::kCopy || step.keyword == Keyword::kAdd) && step.flag("from").empty())
    for (size_t i = 0; i + 1 < step.args.size(); ++i)
      if (std::ranges::find(step.heredocs, step.args[i], &Heredoc::token) == step.heredocs.end() &&
          !step.args[i].contains("://"))
        sources.push_back(step.args[i]);
  for (const auto& [flag, value] : step.flags) {
    if (step.keyword != Keyword::kRun || flag != "mount") continue;
    const auto mount = parse_run_mount(value);
    // Variables are not expanded here, so a mount that has one, or that cannot be parsed, may read any path.
    if (!mount || value.contains('$')) return false;
    if (mount->type == RunMount::Type::kBind && mount->from.empty()) sources.push_back(mount->source);
  }
  for (const auto& source : sources) {
    auto path = context_path(source, escape);
    if (!path) return false;
    out.insert(std::move(*path));
  }
  return true;
}

std::optional<std::vector<std::string>> context_paths(const Dockerfile& file, const BuildPlan& plan) {
  std::set<std::string> out;
  for (size_t i = 0; i < file.stages.size(); ++i) {
    if (!plan.stages[i].needed) continue;
    for (const auto& step : file.stages[i].steps)
      if (!collect_context_paths(step, file.escape, out)) return std::nullopt;
  }
  return std::vector<std::string>(out.begin(), out.end());
}

static void add_dependency(StagePlan& plan, std::optional<size_t> stage) {
  if (stage && std::ranges::find(plan.dependencies, *stage) == plan.dependencies.end())
    plan.dependencies.push_back(*stage);
}

// Rejects a source that names the current or a later stage, instead of treating it as an image. The messages
// are Docker's.
static Result<> check_stage_order(const Dockerfile& file, const Instruction& step, const std::string& source,
                                  size_t stage_index) {
  const bool is_copy = step.keyword == Keyword::kCopy;
  if (source.empty() || find_stage(file, source, stage_index)) return {};
  const auto index = parse_int(source);
  if (is_copy && index && (*index < 0 || static_cast<size_t>(*index) >= file.stages.size()))
    return fail(Code::kInvalid, "invalid stage index " + source);
  // The source is an image if no stage has that name. A mount's numeric source is not rejected as a later
  // stage.
  if (!find_stage(file, source, file.stages.size()) || (index && !is_copy)) return {};
  const std::string& stage_name = file.stages[stage_index].name;
  const std::string current_stage = stage_name.empty() ? "stage-" + std::to_string(stage_index) : stage_name;
  return fail(Code::kInvalid, is_copy ? "cannot copy from stage \"" + source +
                                            "\", it needs to be defined before current stage \"" +
                                            current_stage + "\""
                                      : "cannot mount from stage \"" + source +
                                            "\", stage needs to be defined before current command");
}

// Expands and validates the base and the platform of a stage's FROM, and stores them in `plan`. A base that
// names an earlier stage becomes a dependency.
static Result<> plan_base(const Dockerfile& file, size_t stage_index, const Variables& globals,
                          StagePlan& plan) {
  const Stage& stage = file.stages[stage_index];
  // The unset variables are collected only to suggest a name in an error about the platform.
  std::vector<std::string> unknown;
  const Variables lookup = [&](const std::string& name) {
    auto value = globals(name);
    if (!value) unknown.push_back(name);
    return value;
  };
  TRY(plan.base, expand_word(stage.base, file.escape, lookup));
  if (plan.base.empty())
    return fail(Code::kInvalid, "base name (" + stage.base.substr(0, 128) + ") should not be blank");
  unknown.clear();
  const std::string platform = stage.from.flag("platform");
  TRY(plan.platform, expand_word(platform, file.escape, lookup));
  const auto suggestion = [&] {
    return unknown.empty() ? "" : did_you_mean(unknown[0], global_arg_names(file));
  };
  if (!platform.empty() && plan.platform.empty())
    return fail(Code::kInvalid,
                "empty platform value from expression " + platform.substr(0, 128) + suggestion());
  if (const auto parsed = parse_platform(plan.platform); !parsed)
    return fail(Code::kInvalid, "failed to parse platform " + platform.substr(0, 128) + ": " +
                                    parsed.error().message + suggestion());
  plan.base_stage = find_base_stage(file, plan.base, stage_index);
  add_dependency(plan, plan.base_stage);
  return {};
}

// Returns the stage's own steps, followed by the ONBUILD triggers of its base stage.
static Result<std::vector<Instruction>> steps_with_triggers(const Dockerfile& file, size_t stage_index,
                                                            const StagePlan& plan,
                                                            const SourceFile& source_file) {
  std::vector<Instruction> out = file.stages[stage_index].steps;
  if (!plan.base_stage) return out;
  for (const auto& step : file.stages[*plan.base_stage].steps) {
    if (step.keyword != Keyword::kOnbuild) continue;
    TRY(Instruction trigger,
        parse_instruction({step.line, step.rest, step.heredocs}, file.escape, source_file));
    out.push_back(std::move(trigger));
  }
  return out;
}

Result<BuildPlan> plan_build(const Dockerfile& file, const std::string& target, const Variables& globals,
                             const SourceFile& source_file, StageSelection selection) {
  BuildPlan out;
  out.stages.resize(file.stages.size());
  TRY(out.target, find_target(file, target));
  const auto error_at = [&source_file](int line, Error error) {
    return fail(source_file.locate(line, std::move(error)));
  };
  // This is a stack of the stages to visit. Each visit marks a stage as needed and pushes its dependencies.
  std::vector<size_t> pending;
  for (size_t i = 0; i < out.target; ++i)
    if (selection == StageSelection::kAlsoUnnamed && file.stages[i].name.empty()) pending.push_back(i);
  pending.push_back(out.target);
  while (!pending.empty()) {
    const size_t stage_index = pending.back();
    pending.pop_back();
    StagePlan& plan = out.stages[stage_index];
    if (std::exchange(plan.needed, true)) continue;
    if (auto result = plan_base(file, stage_index, globals, plan); !result)
      return error_at(file.stages[stage_index].from.line, result.error());
    TRY(const auto steps, steps_with_triggers(file, stage_index, plan, source_file));
    for (const auto& step : steps) {
      const auto sources = step_sources(step);
      if (!sources) return error_at(step.line, sources.error());
      for (const auto& source : *sources) {
        if (auto result = check_stage_order(file, step, source, stage_index); !result)
          return error_at(step.line, result.error());
        add_dependency(plan, find_stage(file, source, stage_index));
      }
    }
    pending.insert(pending.end(), plan.dependencies.begin(), plan.dependencies.end());
  }
  // The ARGs before the first FROM count as steps, and so does each FROM.
  out.step_count = static_cast<int>(file.arguments.size());
  for (size_t i = 0; i < out.stages.size(); ++i) {
    if (!out.stages[i].needed) continue;
    out.stages[i].first_step = out.step_count + 1;
    out.step_count += 1 + static_cast<int>(file.stages[i].steps.size());
  }
  return out;
}

}  // namespace panal
