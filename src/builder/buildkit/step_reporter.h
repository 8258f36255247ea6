// Reports the steps of one Dockerfile as BuildKit vertexes, such as "[builder 2/5] RUN make". As in BuildKit,
// steps that only change the image config have no vertex.
#pragma once
#include "builder/buildkit/progress.h"
#include "builder/reporter.h"

namespace panal {

class BuildKitStepReporter final : public BuildReporter {
 public:
  // In a multi-platform build, `platform` prefixes the name of each vertex.
  explicit BuildKitStepReporter(BuildKitProgress& progress, const std::string& platform = {})
      : progress_(progress), platform_(platform.empty() ? "" : platform + " ") {}

  void on_plan(const Dockerfile& file, const BuildPlan& plan) override;
  Task<void> on_warning(std::string text) override;
  Task<void> on_step_started(size_t stage, int number, const Instruction& step,
                             const Variables& variables) override;
  Task<void> on_triggers(size_t, size_t) override { co_return; }
  Task<void> on_cache_hit(size_t stage) override;
  Task<void> on_container_created(size_t, std::string) override { co_return; }
  Task<void> on_output(size_t stage, int stream, std::string data) override;
  Task<void> on_container_removed(size_t, std::string) override { co_return; }
  void on_progress(size_t stage, const ProgressLine& line) override;
  Task<void> on_step_finished(size_t stage, std::string image_id) override;
  void on_stage_failed(size_t stage, const BuildFailure& failure) override;
  void on_stage_finished(size_t, const std::string&) override {}

 private:
  struct StageProgress {
    std::string label;  // such as "builder ", before the step number
    int step_count = 0, current_step = 0;
    bool has_from_vertex = true;     // FROM names an image
    std::string vertex, log_vertex;  // `log_vertex` remains set after the step finishes
  };
  BuildKitProgress& progress_;
  std::string platform_;
  std::vector<StageProgress> stages_;
};

// Returns the text of a step with the variables that are set replaced by their values.
std::string expand_for_display(std::string_view text, const Variables& variables);

}  // namespace panal
