#include "dockerfile/plan.h"

#include <algorithm>
#include <set>

#include "base/path.h"
#include "base/suggest.h"
#include "base/text.h"
#include "dockerfile/mounts.h"
#include "image/index.h"

namespace panal {

std::optional<size_t> stage_named(const Dockerfile& file, const std::string& name, size_t at) {
  const std::string wanted = lower(name);
  for (size_t i = std::min(at, file.stages.size()); i-- > 0;)
    if (!wanted.empty() && file.stages[i].name == wanted) return i;
  const auto number = parse_int(name);
  if (number && *number >= 0 && static_cast<size_t>(*number) < at) return static_cast<size_t>(*number);
  return std::nullopt;
}

std::optional<size_t> stage_of_base(const Dockerfile& file, const std::string& base, size_t at) {
  const std::string wanted = lower(base);
  for (size_t i = at; i-- > 0;)
    if (!wanted.empty() && file.stages[i].name == wanted) return i;
  return std::nullopt;
}

static Result<size_t> find_target(const Dockerfile& file, const std::string& target) {
  if (target.empty()) return file.stages.size() - 1;
  if (const auto found = stage_named(file, target, file.stages.size())) return *found;
  std::vector<std::string> names;
  for (const auto& stage : file.stages) names.push_back(stage.name);
  return fail(Code::kInvalid, "target stage \"" + target.substr(0, 128) + "\" could not be found" +
                                  did_you_mean(lower(target), names));
}

const std::vector<std::string>& platform_names() {
  static const std::vector<std::string> kNames = {
      "BUILDPLATFORM", "BUILDOS",         "BUILDOSVERSION", "BUILDARCH",     "BUILDVARIANT", "TARGETPLATFORM",
      "TARGETOS",      "TARGETOSVERSION", "TARGETARCH",     "TARGETVARIANT", "TARGETSTAGE"};
  return kNames;
}

std::vector<std::string> global_names(const Dockerfile& file) {
  std::vector<std::string> out = platform_names();
  for (const auto& in : file.arguments)
    for (const auto& [name, value] : in.pairs) out.push_back(name);
  return out;
}

// What a step takes files from: names or numbers of stages, images; "" is the context.
static Result<std::vector<std::string>> sources_of(const Instruction& step) {
  std::vector<std::string> out;
  if (step.word == Word::kCopy) {
    out.push_back(step.flag("from"));
    if (out.back().contains('$'))
      return fail(Code::kInvalid,
                  "variable expansion is not supported for --from, define a new stage with FROM using ARG "
                  "from global scope as a workaround");
  }
  if (step.word != Word::kRun) return out;
  for (const auto& [flag, value] : step.flags) {
    if (flag != "mount") continue;
    auto mount = parse_run_mount(value);
    if (!mount && value.contains('$')) continue;  // it may be right when it is expanded
    if (!mount) return fail(mount.error());
    if (mount->from.contains('$'))
      return fail(Code::kInvalid, "'from' doesn't support variable expansion, define alias stage instead");
    out.push_back(mount->from);
  }
  return out;
}

// One word of COPY or ADD, or a mount's source, as a path below the context; nullopt: it may be anything
// there.
static std::optional<std::string> context_path(const std::string& word, char escape) {
  if (word.contains('$') || word.contains("**")) return std::nullopt;
  const auto path = expand_word(word, escape, [](const std::string&) { return std::nullopt; });
  const std::string clean = path ? clean_path(*path) : "";
  return clean.empty() ? std::nullopt : std::optional(clean);
}

static bool take_context_paths(const Instruction& step, char escape, std::set<std::string>& out) {
  std::vector<std::string> words;
  if ((step.word == Word::kCopy || step.word == Word::kAdd) && step.flag("from").empty())
    for (size_t i = 0; i + 1 < step.args.size(); ++i)
      if (std::ranges::find(step.heredocs, step.args[i], &Heredoc::word) == step.heredocs.end() &&
          !step.args[i].contains("://"))
        words.push_back(step.args[i]);
  for (const auto& [flag, value] : step.flags) {
    if (step.word != Word::kRun || flag != "mount") continue;
    const auto mount = parse_run_mount(value);
    if (!mount || value.contains('$')) return false;
    if (mount->type == RunMount::Type::kBind && mount->from.empty()) words.push_back(mount->source);
  }
  for (const auto& word : words) {
    auto path = context_path(word, escape);
    if (!path) return false;
    out.insert(std::move(*path));
  }
  return true;
}

std::optional<std::vector<std::string>> context_paths(const Dockerfile& file, const BuildPlan& plan) {
  std::set<std::string> out;
  for (size_t i = 0; i < file.stages.size(); ++i) {
    if (!plan.stages[i].wanted) continue;
    for (const auto& step : file.stages[i].steps)
      if (!take_context_paths(step, file.escape, out)) return std::nullopt;
  }
  return std::vector<std::string>(out.begin(), out.end());
}

static void need(StagePlan& plan, std::optional<size_t> stage) {
  if (stage && std::ranges::find(plan.needs, *stage) == plan.needs.end()) plan.needs.push_back(*stage);
}

// A source that is a stage, but none before `at`, is no image of that name: an error in Docker's words.
static Result<> check_order(const Dockerfile& file, const Instruction& step, const std::string& source,
                            size_t at) {
  const bool copy = step.word == Word::kCopy;
  if (source.empty() || stage_named(file, source, at)) return {};
  const auto index = parse_int(source);
  if (copy && index && (*index < 0 || static_cast<size_t>(*index) >= file.stages.size()))
    return fail(Code::kInvalid, "invalid stage index " + source);
  if (!stage_named(file, source, file.stages.size()) || (index && !copy)) return {};
  const std::string& own = file.stages[at].name;
  const std::string here = own.empty() ? "stage-" + std::to_string(at) : own;
  return fail(Code::kInvalid, copy ? "cannot copy from stage \"" + source +
                                         "\", it needs to be defined before current stage \"" + here + "\""
                                   : "cannot mount from stage \"" + source +
                                         "\", stage needs to be defined before current command");
}

static Result<> plan_base(const Dockerfile& file, size_t at, const Variables& globals, StagePlan& plan) {
  const Stage& stage = file.stages[at];
  std::vector<std::string> unknown;
  const Variables look = [&](const std::string& name) {
    auto value = globals(name);
    if (!value) unknown.push_back(name);
    return value;
  };
  TRY(plan.base, expand_word(stage.base, file.escape, look));
  if (plan.base.empty())
    return fail(Code::kInvalid, "base name (" + stage.base.substr(0, 128) + ") should not be blank");
  unknown.clear();
  const std::string platform = stage.from.flag("platform");
  TRY(plan.platform, expand_word(platform, file.escape, look));
  const auto meant = [&] { return unknown.empty() ? "" : did_you_mean(unknown[0], global_names(file)); };
  if (!platform.empty() && plan.platform.empty())
    return fail(Code::kInvalid, "empty platform value from expression " + platform.substr(0, 128) + meant());
  if (const auto parsed = parse_platform(plan.platform); !parsed)
    return fail(Code::kInvalid, "failed to parse platform " + platform.substr(0, 128) + ": " +
                                    parsed.error().message + meant());
  plan.base_stage = stage_of_base(file, plan.base, at);
  need(plan, plan.base_stage);
  return {};
}

// The stage's own steps, and what its base has left for it.
static Result<std::vector<Instruction>> steps_of(const Dockerfile& file, size_t at, const StagePlan& plan,
                                                 std::string_view name) {
  std::vector<Instruction> out = file.stages[at].steps;
  if (!plan.base_stage) return out;
  for (const auto& step : file.stages[*plan.base_stage].steps) {
    if (step.word != Word::kOnbuild) continue;
    TRY(Instruction trigger, parse_instruction({step.line, step.rest, step.heredocs}, file.escape, name));
    out.push_back(std::move(trigger));
  }
  return out;
}

Result<BuildPlan> plan_build(const Dockerfile& file, const std::string& target, const Variables& globals,
                             std::string_view name, Stages stages) {
  BuildPlan out;
  out.stages.resize(file.stages.size());
  TRY(out.target, find_target(file, target));
  const auto placed = [name](int line, Error error) {
    return fail(wrap(std::string(name) + ":" + std::to_string(line), std::move(error)));
  };
  std::vector<size_t> open;
  for (size_t i = 0; i < out.target; ++i)
    if (stages == Stages::kAlsoUnnamed && file.stages[i].name.empty()) open.push_back(i);
  open.push_back(out.target);
  while (!open.empty()) {
    const size_t at = open.back();
    open.pop_back();
    StagePlan& plan = out.stages[at];
    if (std::exchange(plan.wanted, true)) continue;
    if (auto done = plan_base(file, at, globals, plan); !done)
      return placed(file.stages[at].from.line, done.error());
    TRY(const auto steps, steps_of(file, at, plan, name));
    for (const auto& step : steps) {
      const auto sources = sources_of(step);
      if (!sources) return placed(step.line, sources.error());
      for (const auto& source : *sources) {
        if (auto done = check_order(file, step, source, at); !done) return placed(step.line, done.error());
        need(plan, stage_named(file, source, at));
      }
    }
    open.insert(open.end(), plan.needs.begin(), plan.needs.end());
  }
  out.steps = static_cast<int>(file.arguments.size());
  for (size_t i = 0; i < out.stages.size(); ++i) {
    if (!out.stages[i].wanted) continue;
    out.stages[i].first_step = out.steps + 1;
    out.steps += 1 + static_cast<int>(file.stages[i].steps.size());
  }
  return out;
}

}  // namespace panal
