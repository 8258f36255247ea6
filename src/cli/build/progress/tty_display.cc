// Implements --progress=tty. The display redraws one line per step with its elapsed time, and shows the last
// log lines below each running step.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "cli/build/progress/display.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

namespace {

constexpr size_t kLogTailLines = 6;
constexpr int kMinNameWidth = 20;  // in columns

struct Row {
  std::string text, time;
  // An ANSI SGR code: 0 is the default, 2 is dim, 31 is red, 33 is yellow and 34 is blue.
  int color = 0;
  bool is_active = false;  // The step or transfer is still running.
};

// Returns the longest prefix of the text that fits into `columns`.
std::string truncate_to_width(const std::string& text, size_t columns) {
  std::string out;
  for (size_t offset = 0; offset < text.size();) {
    const size_t length = std::max<size_t>(1, utf8_length(std::string_view(text).substr(offset)));
    if (display_width(out + text.substr(offset, length)) > columns) break;
    out += text.substr(offset, length);
    offset += length;
  }
  return out;
}

class TtyDisplay final : public BuildDisplay {
 public:
  explicit TtyDisplay(const Trace& trace) : trace_(trace), use_color_(supports_color(progress_stream())) {}

  void refresh(bool is_final) override {
    const TerminalSize size = terminal_size();
    const int columns = std::max(size.columns, 40), rows = std::max(size.rows, 10);
    std::vector<Row> lines = build_rows();
    // A frame that scrolls cannot be redrawn in place, so only the last frame may exceed the screen.
    if (!is_final) lines = select_visible_rows(std::move(lines), static_cast<size_t>(rows) - 2);
    // The escape sequences move up to the previous frame (A), hide and show the cursor (?25l, ?25h), and
    // erase the rest of a line (K) and of the screen (J).
    std::string out = drawn_lines_ > 0 ? fmt::format("\x1b[{}A\r", drawn_lines_) : "\r";
    out +=
        "\x1b[?25l" + truncate_to_width(render_heading(is_final), static_cast<size_t>(columns)) + "\x1b[K\n";
    for (const Row& row : lines) out += render_row(row, static_cast<size_t>(columns));
    out += "\x1b[J\x1b[?25h";
    drawn_lines_ = lines.size() + 1;
    std::fputs(out.c_str(), progress_stream());
    std::fflush(progress_stream());
  }

 private:
  std::string render_heading(bool is_final) const {
    const auto is_completed = [](const Step* step) { return step->completed; };
    const auto completed = static_cast<size_t>(std::ranges::count_if(trace_.started_steps(), is_completed));
    const auto seconds =
        std::chrono::duration<double>(std::chrono::steady_clock::now() - start_time_).count();
    return fmt::format("[+] Building {:.1f}s ({}/{}){}", seconds, completed, trace_.step_count(),
                       is_final && completed == trace_.step_count() ? " FINISHED" : "");
  }

  // The builder may use another machine's clock, so a running step is timed from the moment when the client
  // first saw it.
  double elapsed_seconds(const Step& step) {
    if (step.completed) return step.seconds(0);
    const auto [seen, is_new] =
        first_seen_.try_emplace(step.last_start_ns(), std::chrono::steady_clock::now());
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - seen->second).count();
  }

  static std::string format_seconds(double seconds) {
    return fmt::format("{:.1f}s", seconds < 0.05 ? 0 : seconds);
  }

  std::vector<Row> build_rows() {
    std::vector<Row> out;
    for (const Step* step : trace_.started_steps()) {
      const bool failed = !step->error.empty();
      const std::string state = step->cancelled ? "CANCELED "
                                : failed        ? "ERROR "
                                : step->cached  ? "CACHED "
                                                : "";
      const int color = !step->completed ? 0 : step->cancelled ? 33 : failed ? 31 : 34;
      out.push_back(
          {" => " + state + step->name, format_seconds(elapsed_seconds(*step)), color, !step->completed});
      for (const Transfer& transfer : step->transfers) {
        const std::string size = format_transfer_size(transfer);
        const double seconds = static_cast<double>((transfer.end_ns ? transfer.end_ns : transfer.updated_ns) -
                                                   transfer.start_ns) /
                               1e9;
        out.push_back({" => => " + transfer.id + (size.empty() ? "" : " " + size), format_seconds(seconds),
                       transfer.end_ns ? 34 : 0, transfer.end_ns == 0});
      }
      for (const auto& warning : step->warnings) out.push_back({" => WARN: " + warning, "", 33});
      if (step->completed) continue;
      const size_t from = step->log_lines.size() - std::min(step->log_lines.size(), kLogTailLines);
      // Log lines are shown without their elapsed-time prefix, which ends at the first space.
      for (size_t i = from; i < step->log_lines.size(); ++i)
        out.push_back(
            {" => => # " + step->log_lines[i].substr(step->log_lines[i].find(' ') + 1), "", 2, true});
    }
    return out;
  }

  // If the rows do not fit, drops the oldest finished rows first, and then the oldest active rows.
  static std::vector<Row> select_visible_rows(std::vector<Row> lines, size_t capacity) {
    for (const bool active : {false, true}) {
      size_t excess = lines.size() - std::min(lines.size(), capacity);
      std::erase_if(lines, [&](const Row& row) {
        if (row.is_active != active || excess == 0) return false;
        --excess;
        return true;
      });
    }
    return lines;
  }

  // Returns one terminal line with the time at the right edge. The text is cut to leave room for the time.
  std::string render_row(const Row& row, size_t columns) const {
    const size_t capacity = columns - std::min(columns - kMinNameWidth, row.time.size() + 1);
    std::string text = truncate_to_width(escape_control_characters(row.text), capacity);
    std::ranges::replace(text, '\t', ' ');
    if (!row.time.empty())
      text += std::string(columns - display_width(text) - row.time.size(), ' ') + row.time;
    if (use_color_ && row.color != 0) text = fmt::format("\x1b[{}m{}\x1b[0m", row.color, text);
    return text + "\x1b[K\n";
  }

  const Trace& trace_;
  const bool use_color_;
  const std::chrono::steady_clock::time_point start_time_ = std::chrono::steady_clock::now();
  std::map<int64_t, std::chrono::steady_clock::time_point> first_seen_;
  size_t drawn_lines_ = 0;
};

}  // namespace

std::unique_ptr<BuildDisplay> make_tty_display(const Trace& trace) {
  return std::make_unique<TtyDisplay>(trace);
}

}  // namespace panal::cli
