// Implements --progress=plain. The display follows one step at a time, and prefixes each line with the number
// of its step.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "cli/build/progress/display.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kStepSwitchDelay(
    5);  // After this time, another step with new output takes over.
constexpr int64_t kProgressIntervalNs = 5'000'000'000;  // between two lines about one transfer

class PlainDisplay final : public BuildDisplay {
 public:
  explicit PlainDisplay(const Trace& trace) : trace_(trace) {}

  void refresh(bool is_final) override {
    // A step is dirty while it has changes that have not been printed.
    std::vector<Step*> completed, active;
    for (Step* step : trace_.started_steps())
      if (step->is_dirty) (step->completed ? completed : active).push_back(step);
    // The current step is printed first, and the others in the order in which they completed.
    std::ranges::sort(completed, {},
                      [&](const Step* step) { return step == current_ ? 0 : step->last_end_ns(); });
    for (Step* step : completed) print_step(*step);
    print_active_steps(active);
    if (is_final) end_partial_line();
    std::fflush(progress_stream());
  }

 private:
  struct PrintState {
    int number = 0;
    size_t lines = 0, partial_line_bytes = 0;  // the log output printed so far
    size_t warnings = 0;
    std::map<std::string, Transfer> transfers;
  };

  // Continues the current step. Another step takes over if there is no current step, or if it has new output
  // and kStepSwitchDelay has passed.
  void print_active_steps(std::vector<Step*> active) {
    if (current_ && current_->is_dirty) print_step(*current_);
    std::erase_if(active, [](const Step* step) { return !step->is_dirty; });
    const bool can_switch =
        !current_ || (Clock::now() - current_since_ > kStepSwitchDelay && !active.empty());
    if (!can_switch) return;
    if (!active.empty()) return print_step(*active.front());
    // No step is current and none has new output, so the display names a step that is still running.
    const auto& started = trace_.started_steps();
    const auto found = std::ranges::find_if(started, [](const Step* step) { return !step->completed; });
    if (found != started.end()) print_step(**found);
  }

  void print_line(const PrintState& state, const std::string& text) {
    std::fprintf(progress_stream(), "#%d %s\n", state.number, escape_control_characters(text).c_str());
  }

  void end_partial_line() {
    if (current_ && print_states_[current_].partial_line_bytes > 0) std::fputc('\n', progress_stream());
    if (current_) print_states_[current_].partial_line_bytes = 0;
  }

  // Makes `step` the current step and prints its name. The line "..." marks the previous step as unfinished.
  void switch_to(Step& step, PrintState& state) {
    if (current_ == &step) return;
    if (current_) {
      end_partial_line();
      print_line(print_states_[current_], "...");
    }
    if (last_number_ > 0) std::fputc('\n', progress_stream());
    if (state.number == 0) state.number = ++last_number_;
    print_line(state, step.name);
    current_ = &step;
    current_since_ = Clock::now();
  }

  // Limits the output to one line per 5 percent of progress or per 5 seconds.
  bool should_print_progress(const Transfer& transfer, const PrintState& state) const {
    const auto previous = state.transfers.find(transfer.id);
    if (previous == state.transfers.end() || transfer.end_ns != 0) return true;
    const int64_t advance = transfer.current - previous->second.current;
    return (transfer.total > 0 && advance * 20 >= transfer.total) ||
           transfer.updated_ns - previous->second.updated_ns >= kProgressIntervalNs;
  }

  void print_transfers(Step& step, PrintState& state) {
    for (Transfer& transfer : step.transfers) {
      if (!std::exchange(transfer.is_dirty, false) || !should_print_progress(transfer, state)) continue;
      state.transfers[transfer.id] = transfer;
      const std::string size = format_transfer_size(transfer);
      const double seconds =
          static_cast<double>((transfer.end_ns ? transfer.end_ns : transfer.updated_ns) - transfer.start_ns) /
          1e9;
      print_line(state, transfer.id + (size.empty() ? "" : " " + size) +
                            (transfer.start_ns && seconds > 0.01 ? fmt::format(" {:.1f}s", seconds) : "") +
                            (transfer.end_ns ? " done" : ""));
    }
  }

  // Prints the new log output. A partial line is printed without a newline, and the next call continues it.
  void print_log(const Step& step, PrintState& state) {
    // The trace keeps only the most recent lines. Those that it dropped before this call are skipped.
    state.lines = std::max(state.lines, step.dropped_lines);
    for (; state.lines < step.dropped_lines + step.log_lines.size(); ++state.lines) {
      const std::string& text = step.log_lines[state.lines - step.dropped_lines];
      const bool is_partial =
          step.has_partial_line && state.lines + 1 == step.dropped_lines + step.log_lines.size();
      if (state.partial_line_bytes == 0) std::fprintf(progress_stream(), "#%d ", state.number);
      std::fputs(escape_control_characters(std::string_view(text).substr(state.partial_line_bytes)).c_str(),
                 progress_stream());
      state.partial_line_bytes = is_partial ? text.size() : 0;
      if (is_partial) return;
      std::fputc('\n', progress_stream());
    }
  }

  // Makes the step current and prints what is new since its last output, including its result if it has
  // ended.
  void print_step(Step& step) {
    PrintState& state = print_states_[&step];
    step.is_dirty = false;
    switch_to(step, state);
    print_transfers(step, state);
    for (; state.warnings < step.warnings.size(); ++state.warnings)
      print_line(state, "WARN: " + step.warnings[state.warnings]);
    print_log(step, state);
    const bool has_active_transfer =
        std::ranges::any_of(step.transfers, [](const Transfer& transfer) { return transfer.end_ns == 0; });
    // The step stays current until it and all of its transfers have finished. Its result line ends it.
    if (!step.completed || has_active_transfer) return;
    end_partial_line();
    current_ = nullptr;
    if (step.cancelled)
      print_line(state, "CANCELED");
    else if (!step.error.empty())
      print_line(state, "ERROR: " + step.error);
    else
      print_line(state, step.cached ? "CACHED" : fmt::format("DONE {:.1f}s", step.seconds(0)));
  }

  const Trace& trace_;
  std::map<const Step*, PrintState> print_states_;
  Step* current_ = nullptr;  // the step that is being followed
  Clock::time_point current_since_;
  int last_number_ = 0;
};

}  // namespace

std::unique_ptr<BuildDisplay> make_plain_display(const Trace& trace) {
  return std::make_unique<PlainDisplay>(trace);
}

}  // namespace panal::cli
