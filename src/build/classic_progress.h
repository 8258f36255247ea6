// What a classic build tells its client: JSON lines in the order of the Dockerfile, although stages run side
// by side. The first stage that has not ended speaks directly; what others say waits its turn, up to a limit
// at which they wait, too.
#pragma once
#include <string>
#include <vector>

#include "build/reporter.h"
#include "io/loop.h"

namespace panal {

class ClassicProgress final : public BuildReporter {
 public:
  /// `quiet`: nothing is told but errors and the end.
  ClassicProgress(Loop& loop, size_t stage_count, bool quiet)
      : loop_(loop), stages_(stage_count), quiet_(quiet) {}
  /// What comes next; empty when all parts have ended.
  Task<std::string> next();
  /// Nobody listens any more: nothing waits.
  void abandon();
  static std::string stream_line(std::string_view text);

  void plan(const Dockerfile& file, const BuildPlan& plan) override;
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
  void on_stage_failed(size_t, const Error&) override {}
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
