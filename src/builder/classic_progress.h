// Formats the progress of a classic build as JSON lines in Dockerfile order, although stages run
// concurrently. The first unfinished stage streams directly, and the output of later stages is buffered. A
// stage suspends when its buffer is full.
#pragma once
#include <string>
#include <vector>

#include "builder/reporter.h"
#include "io/loop.h"

namespace panal {

class ClassicProgress final : public BuildReporter {
 public:
  // With `quiet`, the output of steps is suppressed.
  ClassicProgress(Loop& loop, size_t stage_count, bool quiet)
      : loop_(loop), stages_(stage_count), quiet_(quiet) {}
  // Returns the next lines, or "" when all stages have finished.
  Task<std::string> next();
  // Called when the client has disconnected. Further output is discarded, and no stage suspends.
  void abandon();
  static std::string stream_line(std::string_view text);

  void on_plan(const Dockerfile& file, const BuildPlan& plan) override;
  Task<void> on_warning(std::string text) override;
  Task<void> on_step_started(size_t stage, int number, const Instruction& step,
                             const Variables& variables) override;
  Task<void> on_triggers(size_t stage, size_t count) override;
  Task<void> on_cache_hit(size_t stage) override;
  Task<void> on_container_created(size_t stage, std::string id) override;
  Task<void> on_output(size_t stage, int stream, std::string data) override;
  Task<void> on_container_removed(size_t stage, std::string container_id) override;
  void on_progress(size_t stage, const ProgressLine& line) override;
  Task<void> on_step_finished(size_t stage, std::string image_id) override;
  void on_stage_failed(size_t, const BuildFailure&) override {}
  void on_stage_finished(size_t stage, const std::string& image_id = {}) override;

 private:
  struct StageBuffer {
    std::string pending;
    bool finished = false;
  };
  Task<void> emit(size_t stage, std::string text);
  std::string step_header(int number, const std::string& text) const;
  Loop& loop_;
  std::vector<StageBuffer> stages_;
  size_t current_stage_ = 0;
  int step_count_ = 0;
  bool quiet_, abandoned_ = false;
  Event changed_;
};

}  // namespace panal
