// Steps on a terminal: a line each, with the time that it takes, drawn anew some times a second. What runs
// now shows its last words below.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "cli/build/progress/display.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

namespace {

constexpr size_t kLastWords = 6;
constexpr int kLeastRoom = 20;  // columns for a name; on a smaller screen there is nothing to see

struct Row {
  std::string text, time;
  int color = 0;
  bool is_open = false;  // goes on
};

/// So many columns of it at most.
std::string fitting(const std::string& text, size_t columns) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t length = std::max<size_t>(1, utf8_length(std::string_view(text).substr(at)));
    if (screen_width(out + text.substr(at, length)) > columns) break;
    out += text.substr(at, length);
    at += length;
  }
  return out;
}

class Screen final : public BuildDisplay {
 public:
  explicit Screen(const Trace& trace) : trace_(trace), colored_(is_colored(stderr)) {}

  void refresh(bool last) override {
    const ScreenSize size = screen_size();
    const int columns = std::max(size.columns, 40), rows = std::max(size.rows, 10);
    std::vector<Row> all = rows_now();
    if (!last) all = visible(std::move(all), static_cast<size_t>(rows) - 2);
    std::string out = drawn_ > 0 ? fmt::format("\x1b[{}A\r", drawn_) : "\r";
    out += "\x1b[?25l" + fitting(heading(last), static_cast<size_t>(columns)) + "\x1b[K\n";
    for (const Row& row : all) out += drawn(row, static_cast<size_t>(columns));
    out += "\x1b[J\x1b[?25h";
    drawn_ = all.size() + 1;
    std::fputs(out.c_str(), stderr);
    std::fflush(stderr);
  }

 private:
  std::string heading(bool last) const {
    const auto is_done = [](const Step* step) { return step->ended; };
    const auto done = static_cast<size_t>(std::ranges::count_if(trace_.begun(), is_done));
    const auto seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count();
    return fmt::format("[+] Building {:.1f}s ({}/{}){}", seconds, done, trace_.known(),
                       last && done == trace_.known() ? " FINISHED" : "");
  }

  // The builder's clock may be another machine's: what goes on is counted from when it was first seen.
  double seconds_of(const Step& step) {
    if (step.ended) return step.seconds(0);
    const auto [seen, is_new] = seen_.try_emplace(step.last_begin(), std::chrono::steady_clock::now());
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - seen->second).count();
  }

  static std::string time_text(double seconds) {
    return fmt::format("{:.1f}s", seconds < 0.05 ? 0 : seconds);
  }

  std::vector<Row> rows_now() {
    std::vector<Row> out;
    for (const Step* step : trace_.begun()) {
      const bool failed = !step->error.empty();
      const std::string state = step->cancelled() ? "CANCELED "
                                : failed          ? "ERROR "
                                : step->cached    ? "CACHED "
                                                  : "";
      const int color = !step->ended ? 0 : step->cancelled() ? 33 : failed ? 31 : 34;
      out.push_back({" => " + state + step->name, time_text(seconds_of(*step)), color, !step->ended});
      for (const Part& part : step->parts) {
        const std::string size = amount(part);
        const double seconds = static_cast<double>((part.end ? part.end : part.time) - part.begin) / 1e9;
        out.push_back({" => => " + part.id + (size.empty() ? "" : " " + size), time_text(seconds),
                       part.end ? 34 : 0, part.end == 0});
      }
      for (const auto& warning : step->warnings) out.push_back({" => WARN: " + warning, "", 33});
      if (step->ended) continue;
      const size_t from = step->lines.size() - std::min(step->lines.size(), kLastWords);
      for (size_t i = from; i < step->lines.size(); ++i)
        out.push_back({" => => # " + step->lines[i].substr(step->lines[i].find(' ') + 1), "", 2, true});
    }
    return out;
  }

  /// Where there is no room for all, the last ones, and what goes on before what is done.
  static std::vector<Row> visible(std::vector<Row> all, size_t room) {
    for (const bool open : {false, true}) {
      size_t too_many = all.size() - std::min(all.size(), room);
      std::erase_if(all, [&](const Row& row) { return row.is_open == open && too_many > 0 && too_many--; });
    }
    return all;
  }

  std::string drawn(const Row& row, size_t columns) const {
    const size_t room = columns - std::min(columns - kLeastRoom, row.time.size() + 1);
    std::string text = fitting(harmless(row.text), room);
    std::ranges::replace(text, '\t', ' ');
    if (!row.time.empty())
      text += std::string(columns - screen_width(text) - row.time.size(), ' ') + row.time;
    if (colored_ && row.color != 0) text = fmt::format("\x1b[{}m{}\x1b[0m", row.color, text);
    return text + "\x1b[K\n";
  }

  const Trace& trace_;
  const bool colored_;
  const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
  std::map<int64_t, std::chrono::steady_clock::time_point> seen_;
  size_t drawn_ = 0;
};

}  // namespace

std::unique_ptr<BuildDisplay> screen_display(const Trace& trace) { return std::make_unique<Screen>(trace); }

}  // namespace panal::cli
