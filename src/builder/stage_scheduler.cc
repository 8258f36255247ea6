#include "builder/stage_scheduler.h"

namespace panal {

Task<std::optional<BuildFailure>> StageScheduler::run() {
  for (size_t i = 0; i < plan_.stages.size(); ++i) {
    if (plan_.stages[i].needed)
      scope_.spawn(run_stage(i));
    else
      // A stage that is not needed never runs, and counts as finished at once.
      reporter_.on_stage_finished(i);
  }
  co_await scope_.join();
  co_return failure_;
}

void StageScheduler::extend(const BuildPlan& extension) {
  for (size_t i = 0; i < extension.stages.size(); ++i) {
    if (!extension.stages[i].needed || plan_.stages[i].needed) continue;
    plan_.stages[i] = extension.stages[i];
    scope_.spawn(run_stage(i));
  }
}

Task<Result<>> StageScheduler::wait_for(size_t index) {
  co_await changed_.wait_until(loop_, [&] { return results_[index].has_value(); }, {}, cancel_.get());
  if (cancel_->is_cancelled()) co_return fail(build_cancelled());
  co_return Result<>{};
}

// Builds one stage after its dependencies. It stores a result even if the build has been cancelled.
Task<void> StageScheduler::run_stage(size_t index) {
  // A wait fails only if the build is cancelled, which is checked next.
  for (const size_t dependency : plan_.stages[index].dependencies) (void)co_await wait_for(dependency);
  StageResult result;
  if (!cancel_->is_cancelled()) result = co_await build_stage_(index);

  if (result.failure) {
    if (!failure_) failure_ = result.failure;
    reporter_.on_stage_failed(index, *result.failure);
    cancel_->cancel();
  }
  const std::string image_id = failure_ ? "" : result.image_id;
  results_[index] = std::move(result);
  changed_.notify(loop_);
  reporter_.on_stage_finished(index, image_id);
}

}  // namespace panal
