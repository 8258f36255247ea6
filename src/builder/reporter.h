// The interface that receives the progress of a build. Stages run concurrently, so each call identifies its
// stage by its index in the Dockerfile.
#pragma once
#include <string>

#include "base/task.h"
#include "dockerfile/plan.h"
#include "image/progress.h"

namespace panal {

// The classic API and BuildKit clients word the same failure differently, so its parts are kept separate.
struct BuildFailure {
  Error error;         // as the classic API reports it, with any "Dockerfile:7: " prefix
  std::string detail;  // the message without that prefix
  int line = 0;        // in the Dockerfile; 0 if the failure has no line
  bool is_syntax_error = false;
  int exit_code = 0;    // nonzero if a RUN command failed
  std::string command;  // that command
};

inline Error build_cancelled() { return {Code::kCancelled, "the build was cancelled"}; }

class BuildReporter {
 public:
  virtual ~BuildReporter() = default;
  virtual void on_plan(const Dockerfile& file, const BuildPlan& plan) = 0;
  virtual Task<void> on_warning(std::string text) = 0;
  // `number` is the step number from BuildPlan. `variables` resolves the variables in the step's text.
  virtual Task<void> on_step_started(size_t stage, int number, const Instruction& step,
                                     const Variables& variables) = 0;
  // The base image has `count` ONBUILD triggers, which run next.
  virtual Task<void> on_triggers(size_t stage, size_t count) = 0;
  virtual Task<void> on_cache_hit(size_t stage) = 0;
  virtual Task<void> on_container_created(size_t stage, std::string id) = 0;
  // Suspends while the client is not reading. `stream` is 1 for stdout and 2 for stderr.
  virtual Task<void> on_output(size_t stage, int stream, std::string data) = 0;
  virtual Task<void> on_container_removed(size_t stage, std::string container_id) = 0;
  virtual void on_progress(size_t stage, const ProgressLine& line) = 0;
  virtual Task<void> on_step_finished(size_t stage, std::string image_id) = 0;
  virtual void on_stage_failed(size_t stage, const BuildFailure& failure) = 0;
  // The last call for a stage. `image_id` is empty if the stage produced no image.
  virtual void on_stage_finished(size_t stage, const std::string& image_id = {}) = 0;
};

}  // namespace panal
