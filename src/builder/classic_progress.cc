#include "builder/classic_progress.h"

#include "base/json.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxPendingBytes = 1 << 20;

std::string ClassicProgress::stream_line(std::string_view text) {
  return dump(JsonObject{{"stream", to_utf8(text)}}) + "\r\n";
}

// Appends text to the stage's buffer as a "stream" line. It suspends while that buffer is full.
Task<void> ClassicProgress::emit(size_t stage, std::string text) {
  if (quiet_) co_return;
  StageBuffer& buffer = stages_.at(stage);
  while (buffer.pending.size() > kMaxPendingBytes && !abandoned_) (void)co_await changed_.wait(loop_);
  if (abandoned_) co_return;
  buffer.pending += stream_line(text);
  if (stage == current_stage_) changed_.notify(loop_);
}

std::string ClassicProgress::step_header(int number, const std::string& text) const {
  return "Step " + std::to_string(number) + "/" + std::to_string(step_count_) + " : " + text + "\n";
}

// The ARG instructions before the first FROM count as steps but belong to no stage, so they are printed here.
void ClassicProgress::on_plan(const Dockerfile& file, const BuildPlan& plan) {
  step_count_ = plan.step_count;
  int number = 0;
  if (quiet_ || stages_.empty()) return;
  for (const auto& instruction : file.arguments)
    stages_[0].pending += stream_line(step_header(++number, instruction.text));
}

// A warning goes into the output of the first stage, so that it precedes all steps.
Task<void> ClassicProgress::on_warning(std::string text) { return emit(0, "[Warning] " + text + "\n"); }

Task<void> ClassicProgress::on_step_started(size_t stage, int number, const Instruction& step,
                                            const Variables&) {
  return emit(stage, step_header(number, step.text));
}

Task<void> ClassicProgress::on_triggers(size_t stage, size_t count) {
  return emit(stage,
              "# Executing " + std::to_string(count) + " build trigger" + (count == 1 ? "" : "s") + "\n");
}

Task<void> ClassicProgress::on_cache_hit(size_t stage) { return emit(stage, " ---> Using cache\n"); }

Task<void> ClassicProgress::on_container_created(size_t stage, std::string id) {
  return emit(stage, " ---> Running in " + id.substr(0, 12) + "\n");
}

Task<void> ClassicProgress::on_output(size_t stage, int stream, std::string data) {
  // Standard error is shown in red.
  return emit(stage, stream == 2 ? "\033[91m" + data + "\033[0m" : std::move(data));
}

Task<void> ClassicProgress::on_container_removed(size_t stage, std::string container_id) {
  return emit(stage, "Removing intermediate container " + container_id.substr(0, 12) + "\n");
}

// This cannot suspend, so it drops updates of a byte count while the buffer is full.
void ClassicProgress::on_progress(size_t stage, const ProgressLine& line) {
  StageBuffer& buffer = stages_.at(stage);
  if (quiet_ || abandoned_ || (line.current > 0 && buffer.pending.size() > kMaxPendingBytes)) return;
  buffer.pending += progress_json(line);
  if (stage == current_stage_) changed_.notify(loop_);
}

Task<void> ClassicProgress::on_step_finished(size_t stage, std::string image_id) {
  return emit(stage, " ---> " + short_digest(image_id) + "\n");
}

void ClassicProgress::on_stage_finished(size_t stage, const std::string& image_id) {
  // Clients read the ID of the built image from the "aux" line, so it is sent even with `quiet_`.
  if (!image_id.empty())
    stages_.at(stage).pending += dump(JsonObject{{"aux", JsonObject{{"ID", image_id}}}}) + "\r\n";
  stages_.at(stage).finished = true;
  changed_.notify(loop_);
}

Task<std::string> ClassicProgress::next() {
  while (current_stage_ < stages_.size()) {
    StageBuffer& buffer = stages_[current_stage_];
    if (!buffer.pending.empty()) {
      std::string out = std::move(buffer.pending);
      buffer.pending.clear();
      // This wakes a stage that waits in emit() for room in its buffer.
      changed_.notify(loop_);
      co_return out;
    }
    if (buffer.finished)
      ++current_stage_;
    else
      (void)co_await changed_.wait(loop_);
  }
  co_return "";
}

void ClassicProgress::abandon() {
  abandoned_ = true;
  changed_.notify(loop_);
}

}  // namespace panal
