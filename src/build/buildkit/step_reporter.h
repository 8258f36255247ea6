// The steps of one Dockerfile as vertexes: "[builder 2/5] RUN make".
#pragma once
#include "build/buildkit/progress.h"
#include "build/reporter.h"

namespace panal {

class KitSteps final : public BuildReport {
 public:
  /// `platform`: stands in front of the steps of a build for several ones.
  explicit KitSteps(KitProgress& progress, const std::string& platform = {})
      : progress_(progress), platform_(platform.empty() ? "" : platform + " ") {}

  void plan(const Dockerfile& file, const BuildPlan& plan) override;
  Task<void> warning(std::string text) override;
  Task<void> begin(size_t stage, int number, const Instruction& step, const Variables& variables) override;
  Task<void> triggers(size_t, size_t) override { co_return; }
  Task<void> cached(size_t stage) override;
  Task<void> container(size_t, std::string) override { co_return; }
  Task<void> output(size_t stage, int stream, std::string data) override;
  Task<void> removed(size_t, std::string) override { co_return; }
  void progress(size_t stage, const ProgressLine& line) override;
  Task<void> end(size_t stage, std::string image_id) override;
  void failed(size_t stage, const Error& error) override;
  void end_stage(size_t, const std::string&) override {}

 private:
  struct StageView {
    std::string label;  // "builder " in front of a step's number
    int steps = 0, at = 0;
    bool shown = true;         // its FROM names an image
    std::string vertex, last;  // the one under way; and the one that output goes to after it
  };
  KitProgress& progress_;
  std::string platform_;
  std::vector<StageView> stages_;
};

/// The text of a step with the variables that are set.
std::string shown_text(std::string_view text, const Variables& variables);

}  // namespace panal
