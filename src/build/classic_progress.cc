#include "build/classic_progress.h"

#include "base/json.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMostPending = 1 << 20;

std::string Transcript::line(std::string_view text) {
  return dump(JsonObject{{"stream", to_utf8(text)}}) + "\r\n";
}

Task<void> Transcript::say(size_t part, std::string text) {
  if (quiet_) co_return;
  Part& p = parts_.at(part);
  while (p.pending.size() > kMostPending && !abandoned_) (void)co_await changed_.wait(loop_);
  if (abandoned_) co_return;
  p.pending += line(text);
  if (part == current_) changed_.notify(loop_);
}

std::string Transcript::head(int number, const std::string& text) const {
  return "Step " + std::to_string(number) + "/" + std::to_string(steps_) + " : " + text + "\n";
}

void Transcript::plan(const Dockerfile& file, const BuildPlan& plan) {
  steps_ = plan.steps;
  int number = 0;
  if (quiet_ || parts_.empty()) return;
  for (const auto& in : file.arguments) parts_[0].pending += line(head(++number, in.text));
}

Task<void> Transcript::warning(std::string text) { return say(0, "[Warning] " + text + "\n"); }

Task<void> Transcript::begin(size_t stage, int number, const Instruction& step, const Variables&) {
  return say(stage, head(number, step.text));
}

Task<void> Transcript::triggers(size_t stage, size_t count) {
  return say(stage,
             "# Executing " + std::to_string(count) + " build trigger" + (count == 1 ? "" : "s") + "\n");
}

Task<void> Transcript::cached(size_t stage) { return say(stage, " ---> Using cache\n"); }

Task<void> Transcript::container(size_t stage, std::string id) {
  return say(stage, " ---> Running in " + id.substr(0, 12) + "\n");
}

Task<void> Transcript::output(size_t stage, int stream, std::string data) {
  return say(stage, stream == 2 ? "\033[91m" + data + "\033[0m" : std::move(data));
}

Task<void> Transcript::removed(size_t stage, std::string container_id) {
  return say(stage, "Removing intermediate container " + container_id.substr(0, 12) + "\n");
}

void Transcript::progress(size_t stage, const ProgressLine& line) {
  Part& p = parts_.at(stage);
  if (quiet_ || abandoned_ || (line.current > 0 && p.pending.size() > kMostPending)) return;
  p.pending += progress_json(line);
  if (stage == current_) changed_.notify(loop_);
}

Task<void> Transcript::end(size_t stage, std::string image_id) {
  return say(stage, " ---> " + short_digest(image_id) + "\n");
}

void Transcript::end_stage(size_t stage, const std::string& image_id) {
  if (!image_id.empty())
    parts_.at(stage).pending += dump(JsonObject{{"aux", JsonObject{{"ID", image_id}}}}) + "\r\n";
  parts_.at(stage).ended = true;
  changed_.notify(loop_);
}

Task<std::string> Transcript::next() {
  while (current_ < parts_.size()) {
    Part& p = parts_[current_];
    if (!p.pending.empty()) {
      std::string out = std::move(p.pending);
      p.pending.clear();
      changed_.notify(loop_);
      co_return out;
    }
    if (p.ended)
      ++current_;
    else
      (void)co_await changed_.wait(loop_);
  }
  co_return "";
}

void Transcript::abandon() {
  abandoned_ = true;
  changed_.notify(loop_);
}

}  // namespace panal
