#include "builder/stage_builder.h"

#include "base/log.h"
#include "builder/copy_step.h"
#include "builder/history_text.h"

namespace panal {

static bool is_copy(const Instruction& instruction) {
  return instruction.keyword == Keyword::kCopy || instruction.keyword == Keyword::kAdd;
}

Task<StageResult> StageBuilder::run() {
  StageResult result;
  result.failure = co_await run_steps();
  result.image_id = state_.image().id();
  result.base_id = base_id_;
  result.arguments = state_.arguments();
  result.pins = state_.image().release_pins();
  co_return result;
}

// Describes the error of a step, with its failed command or its location. `line` is 0 for a step that is not
// in the Dockerfile.
BuildFailure StageBuilder::make_failure(Error error, int line) const {
  BuildFailure failure{.error = error, .detail = error.message, .line = line};
  if (failed_command_) {
    // Docker reports a failed command without its location.
    failure.exit_code = failed_command_->exit_code;
    failure.command = failed_command_->command;
  } else if (line != 0) {
    failure.error = SourceFile(deps_.file_name).locate(line, std::move(error));
  }
  return failure;
}

// Executes FROM, the ONBUILD triggers and the instructions in order. Returns the first failure, if any.
Task<std::optional<BuildFailure>> StageBuilder::run_steps() {
  const Stage& stage = deps_.file.stages[index_];
  int number = deps_.plan.stages[index_].first_step;
  co_await deps_.reporter.on_step_started(index_, number, stage.from, state_.variables());
  if (const auto resolved = co_await resolve_base(); !resolved)
    co_return make_failure(resolved.error(), stage.from.line);
  base_id_ = state_.image().id();
  log::debug("started a build stage", {{"stage", index_}, {"name", stage.name}, {"base", base_id_}});
  co_await deps_.reporter.on_step_finished(index_, base_id_);

  if (const auto triggered = co_await run_triggers(); !triggered)
    co_return make_failure(triggered.error(), /*line=*/0);
  for (const auto& instruction : stage.steps) {
    if (deps_.cancel->is_cancelled()) co_return make_failure(build_cancelled(), /*line=*/0);
    co_await deps_.reporter.on_step_started(index_, ++number, instruction, state_.variables());
    const auto executed = co_await execute_and_report(instruction);
    if (executed) continue;
    co_return make_failure(executed.error(),
                           executed.error().code == Code::kCancelled ? 0 : instruction.line);
  }
  // A long series of config steps, such as ENV or LABEL, shares one image, which may not be committed yet.
  if (const auto committed = co_await state_.image().commit_deferred_steps(); !committed)
    co_return make_failure(committed.error(), /*line=*/0);
  co_return std::nullopt;
}

// Executes FROM: makes a named context, an earlier stage, an image or scratch the stage's current image.
Task<Result<>> StageBuilder::resolve_base() {
  const StagePlan& plan = deps_.plan.stages[index_];
  std::optional<ImagePlatform> platform = deps_.request.platform;
  if (!plan.platform.empty()) {
    CO_TRY(platform, parse_platform(plan.platform));
  }

  std::string base_id;
  // A --build-context replaces the stage or the image of the same name.
  CO_TRY(const auto named, co_await deps_.contexts.find_named(plan.base));
  if (named) {
    base_id = named->image_id;
  } else if (plan.base_stage) {
    const StageResult& base = *deps_.stages.result(*plan.base_stage);
    base_id = base.image_id;
    // In BuildKit, a stage inherits the ARGs of its base stage. In the classic builder it does not.
    if (deps_.is_buildkit()) state_.arguments() = *base.arguments;
  } else if (plan.base != "scratch") {
    CO_TRY(base_id, co_await deps_.base_images.ensure(plan.base, platform, state_.progress()));
  }
  CO_TRYV(state_.image().set_base(base_id, platform.value_or(host_platform())));
  if (!named || !base_id.empty()) co_return Result<>{};

  // The base is a directory from --build-context, whose files become the whole root file system.
  const SourceLine line{deps_.file.stages[index_].from.line, "COPY --from=" + plan.base + " / /", {}};
  CO_TRY(const Instruction copy, parse_instruction(line, deps_.file.escape, deps_.file_name));
  co_return co_await execute(copy);
}

// Executes the ONBUILD instructions of the base image. They are removed from the config, so that images built
// from this one do not run them again.
Task<Result<>> StageBuilder::run_triggers() {
  const auto triggers = std::exchange(state_.image().draft().config.on_build, {});
  if (triggers.empty()) co_return Result<>{};
  co_await deps_.reporter.on_triggers(index_, triggers.size());
  for (const auto& text : triggers) {
    CO_TRY(const auto source, read_dockerfile(text, "ONBUILD"));
    for (const auto& line : source.lines) {
      CO_TRY(const Instruction instruction, parse_instruction(line, deps_.file.escape, "ONBUILD"));
      // A trigger may read paths that the Dockerfile does not name, with COPY, ADD or the --mount flag of
      // RUN, so the whole context is loaded.
      if (is_copy(instruction) || !instruction.flags.empty())
        CO_TRYV(co_await deps_.contexts.load_main(std::nullopt));
      CO_TRYV(co_await execute_and_report(instruction));
    }
  }
  co_return Result<>{};
}

Task<Result<>> StageBuilder::execute_and_report(const Instruction& instruction) {
  log::debug(
      "executing a build step",
      {{"stage", index_}, {"line", instruction.line}, {"instruction", keyword_name(instruction.keyword)}});
  CO_TRYV(co_await execute(instruction));
  co_await deps_.reporter.on_step_finished(index_, state_.image().id());
  co_return Result<>{};
}

// Applies an instruction to the arguments or the config, and returns its text for the history.
Result<std::string> StageBuilder::apply_config_instruction(const Instruction& instruction) {
  ImageDraft& draft = state_.image().draft();
  const char escape = deps_.file.escape;
  const Variables variables = state_.variables();
  if (instruction.keyword == Keyword::kArg) {
    TRYV(state_.arguments().declare(instruction, escape, draft.config.env));
    return instruction.text;
  }
  if (instruction.keyword != Keyword::kEnv) {
    TRYV(apply_instruction(draft, instruction, escape, variables));
    return history_text(instruction, draft, escape, variables);
  }

  // The names and values of ENV see the variables as they were before it.
  TRY(std::string text, history_text(instruction, draft, escape, variables));
  std::vector<std::string> names;
  names.reserve(instruction.pairs.size());
  for (const auto& [name, value] : instruction.pairs) names.push_back(state_.expand(name).value_or(name));
  TRYV(apply_instruction(draft, instruction, escape, variables));
  // From here on, these variables take precedence over an earlier ARG of the same name.
  for (const auto& name : names) state_.arguments().on_env_assigned(name);
  return text;
}

// Executes one instruction. RUN, COPY, ADD and WORKDIR may add a layer. Any other instruction is a config
// step, which changes only the image config or the build arguments.
Task<Result<>> StageBuilder::execute(const Instruction& instruction) {
  const bool is_run = instruction.keyword == Keyword::kRun;
  const bool is_workdir = instruction.keyword == Keyword::kWorkdir;
  // A step with a layer builds on the current image, so any deferred config steps are committed first.
  if (is_run || is_workdir || is_copy(instruction)) CO_TRYV(co_await state_.image().commit_deferred_steps());

  if (is_run) {
    RunStep step(state_, instruction);
    const auto result = co_await step.execute();
    failed_command_ = step.failed_command();
    co_return result;
  }
  if (is_copy(instruction)) {
    CopyStep step(state_, instruction);
    co_return co_await step.execute();
  }
  CO_TRY(const std::string text, apply_config_instruction(instruction));
  if (is_workdir) co_return co_await create_workdir(state_);
  co_return co_await state_.image().add_config_step(nop_history_text(state_.image().draft(), " " + text));
}

}  // namespace panal
