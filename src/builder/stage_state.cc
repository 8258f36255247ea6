#include "builder/stage_state.h"

#include "base/path.h"

namespace panal {

StageState::StageState(const StageDeps& deps, size_t index)
    : deps_(deps),
      index_(index),
      image_(deps, index),
      arguments_(deps.arguments, deps.is_buildkit() ? StageArguments::Dialect::kBuildKit
                                                    : StageArguments::Dialect::kClassic) {}

Variables StageState::variables() const {
  return [this](const std::string& name) { return arguments_.lookup(name, config().env); };
}

Result<std::string> StageState::expand(const std::string& word) const {
  return expand_word(word, deps_.file.escape, variables());
}

std::string StageState::absolute_path(const std::string& path) const {
  return "/" + clean_path(path.starts_with('/') ? path : config().working_dir + "/" + path);
}

ProgressCallback StageState::progress() const {
  return [this](const ProgressLine& line) { deps_.reporter.on_progress(index_, line); };
}

// Returns the image of the stage that --from names, and builds that stage first if necessary. The plan covers
// every stage that the Dockerfile refers to, but it cannot foresee the ONBUILD triggers of a base image.
Task<Result<std::string>> StageState::stage_image(size_t stage, std::string name) {
  if (const StageResult* result = deps_.stages.result(stage)) co_return result->image_id;
  // Classic progress is printed in stage order, so an earlier stage cannot start now.
  if (!deps_.is_buildkit())
    co_return fail(Code::kInvalid,
                   "stage " + name + " has not been built, because only an ONBUILD trigger refers to it");

  if (!deps_.plan.stages[stage].needed) {
    CO_TRY(const BuildPlan extension,
           plan_build(deps_.file, std::to_string(stage), deps_.arguments.globals(), deps_.file_name));
    deps_.stages.extend(extension);
  }
  CO_TRYV(co_await deps_.stages.wait_for(stage));
  co_return deps_.stages.result(stage)->image_id;
}

Task<Result<StepSource>> StageState::resolve_source(std::string from) {
  StepSource source;
  if (from.empty()) {
    CO_TRY(source.directory, co_await deps_.contexts.load_main(context_paths(deps_.file, deps_.plan)));
    co_return source;
  }

  CO_TRY(const auto named, co_await deps_.contexts.find_named(from));
  // A named context is either a directory or an image, and takes precedence over a stage of the same name.
  if (named && named->image_id.empty()) {
    source.directory = named->files;
  } else if (named) {
    source.image_id = named->image_id;
  } else if (const auto stage = find_stage(deps_.file, from, index_)) {
    CO_TRY(source.image_id, co_await stage_image(*stage, from));
  } else {
    const auto id = co_await deps_.base_images.ensure(from, deps_.request.platform, progress());
    if (!id) co_return fail(wrap("invalid from flag value " + from, id.error()));
    source.image_id = *id;
  }
  // The pin protects the source image from garbage collection until the build ends.
  if (!source.image_id.empty()) image_.pin(source.image_id);
  co_return source;
}

}  // namespace panal
