// Steps as lines of text: one at a time has the word, and each line says by a number whose it is.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "cli/build/progress/display.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kTurn(5);   // then another step that has something to say gets the word
constexpr int64_t kPause = 5'000'000'000;  // between two lines about the same part

class Plain final : public BuildDisplay {
 public:
  explicit Plain(const Trace& trace) : trace_(trace) {}

  void refresh(bool last) override {
    std::vector<Step*> ended, open;
    for (Step* step : trace_.begun())
      if (step->is_news) (step->ended ? ended : open).push_back(step);
    std::ranges::sort(ended, {}, [&](const Step* s) { return s == now_ ? 0 : s->last_end(); });
    for (Step* step : ended) tell(*step);
    tell_open(open);
    if (last) close_line();
    std::fflush(stderr);
  }

 private:
  struct Told {
    int number = 0;
    size_t lines = 0, letters = 0;  // of its output; letters: of the line that is not whole
    size_t warnings = 0;
    std::map<std::string, Part> parts;
  };

  void tell_open(std::vector<Step*> open) {
    if (now_ && now_->is_news) tell(*now_);
    std::erase_if(open, [](const Step* step) { return !step->is_news; });
    const bool is_free = !now_ || (Clock::now() - since_ > kTurn && !open.empty());
    if (!is_free) return;
    if (!open.empty()) return tell(*open.front());
    const auto& all = trace_.begun();
    const auto found = std::ranges::find_if(all, [](const Step* step) { return !step->ended; });
    if (found != all.end()) tell(**found);
  }

  void line(const Told& told, const std::string& text) {
    std::fprintf(stderr, "#%d %s\n", told.number, harmless(text).c_str());
  }

  void close_line() {
    if (now_ && told_[now_].letters > 0) std::fputc('\n', stderr);
    if (now_) told_[now_].letters = 0;
  }

  void give_word(Step& step, Told& told) {
    if (now_ == &step) return;
    if (now_) {
      close_line();
      line(told_[now_], "...");
    }
    if (last_number_ > 0) std::fputc('\n', stderr);
    if (told.number == 0) told.number = ++last_number_;
    line(told, step.name);
    now_ = &step;
    since_ = Clock::now();
  }

  // Not every packet: one line for each 5 percent, or each 5 seconds.
  bool is_worth_it(const Part& part, const Told& told) const {
    const auto before = told.parts.find(part.id);
    if (before == told.parts.end() || part.end != 0) return true;
    const int64_t more = part.current - before->second.current;
    return (part.total > 0 && more * 20 >= part.total) || part.time - before->second.time >= kPause;
  }

  void tell_parts(Step& step, Told& told) {
    for (Part& part : step.parts) {
      if (!std::exchange(part.is_news, false) || !is_worth_it(part, told)) continue;
      told.parts[part.id] = part;
      const std::string size = amount(part);
      const double seconds = static_cast<double>((part.end ? part.end : part.time) - part.begin) / 1e9;
      line(told, part.id + (size.empty() ? "" : " " + size) +
                     (part.begin && seconds > 0.01 ? fmt::format(" {:.1f}s", seconds) : "") +
                     (part.end ? " done" : ""));
    }
  }

  void tell_output(const Step& step, Told& told) {
    told.lines = std::max(told.lines, step.lines_gone);
    for (; told.lines < step.lines_gone + step.lines.size(); ++told.lines) {
      const std::string& text = step.lines[told.lines - step.lines_gone];
      const bool is_open = step.line_is_open && told.lines + 1 == step.lines_gone + step.lines.size();
      if (told.letters == 0) std::fprintf(stderr, "#%d ", told.number);
      std::fputs(harmless(std::string_view(text).substr(told.letters)).c_str(), stderr);
      told.letters = is_open ? text.size() : 0;
      if (is_open) return;
      std::fputc('\n', stderr);
    }
  }

  void tell(Step& step) {
    Told& told = told_[&step];
    step.is_news = false;
    give_word(step, told);
    tell_parts(step, told);
    for (; told.warnings < step.warnings.size(); ++told.warnings)
      line(told, "WARN: " + step.warnings[told.warnings]);
    tell_output(step, told);
    const bool works = std::ranges::any_of(step.parts, [](const Part& part) { return part.end == 0; });
    if (!step.ended || works) return;
    close_line();
    now_ = nullptr;
    if (step.cancelled())
      line(told, "CANCELED");
    else if (!step.error.empty())
      line(told, "ERROR: " + step.error);
    else
      line(told, step.cached ? "CACHED" : fmt::format("DONE {:.1f}s", step.seconds(0)));
  }

  const Trace& trace_;
  std::map<const Step*, Told> told_;
  Step* now_ = nullptr;  // it has the word
  Clock::time_point since_;
  int last_number_ = 0;
};

}  // namespace

std::unique_ptr<BuildDisplay> plain_display(const Trace& trace) { return std::make_unique<Plain>(trace); }

}  // namespace panal::cli
