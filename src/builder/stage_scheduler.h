// Runs the needed stages of a build concurrently, each after its dependencies, and keeps their results. The
// first failure cancels the other stages.
#pragma once
#include "builder/reporter.h"
#include "dockerfile/arguments.h"
#include "engine/images/images.h"
#include "io/http_client.h"

namespace panal {

struct StageResult {
  std::string image_id;                     // empty for a scratch stage without steps
  std::string base_id;                      // the image of FROM, above which --squash merges the layers
  std::optional<StageArguments> arguments;  // with BuildKit, a stage that is based on this one inherits them
  std::vector<std::unique_ptr<Images::Pin>> pins;  // the images that the stage has used
  std::optional<BuildFailure> failure;
};

class StageScheduler {
 public:
  using BuildStage = std::function<Task<StageResult>(size_t index)>;

  StageScheduler(Loop& loop, BuildPlan& plan, BuildReporter& reporter, std::shared_ptr<CancelToken> cancel,
                 BuildStage build_stage)
      : loop_(loop),
        plan_(plan),
        reporter_(reporter),
        cancel_(std::move(cancel)),
        build_stage_(std::move(build_stage)),
        results_(plan.stages.size()) {}

  // Returns the first failure, if any, once all stages have finished.
  Task<std::optional<BuildFailure>> run();
  // Starts the stages that `extension` needs and the plan has omitted. Call it only from a running stage.
  void extend(const BuildPlan& extension);
  // Waits until the stage has finished. It fails if the build is cancelled, which any stage's failure causes.
  Task<Result<>> wait_for(size_t index);
  // Returns null until the stage has finished.
  const StageResult* result(size_t index) const { return results_[index] ? &*results_[index] : nullptr; }

 private:
  Task<void> run_stage(size_t index);

  Loop& loop_;
  BuildPlan& plan_;
  BuildReporter& reporter_;
  std::shared_ptr<CancelToken> cancel_;
  BuildStage build_stage_;
  std::vector<std::optional<StageResult>> results_;
  std::optional<BuildFailure> failure_;
  Event changed_;
  Scope scope_;
};

}  // namespace panal
