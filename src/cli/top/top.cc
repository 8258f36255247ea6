#include "cli/top/top.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <mutex>
#include <thread>

#include "base/text.h"
#include "cli/format/values.h"
#include "cli/terminal/signals.h"
#include "cli/terminal/terminal.h"
#include "cli/top/view.h"

namespace panal::cli {

namespace {

constexpr std::chrono::milliseconds kRefreshInterval(1000);
constexpr const char* kEnterAlternateScreen = "\x1b[?1049h\x1b[?25l";  // also hides the cursor
constexpr const char* kLeaveAlternateScreen = "\x1b[?25h\x1b[?1049l";

// Refreshes the view on a background thread, so that the terminal handles keys while nodes are slow to
// respond.
class ViewPoller {
 public:
  ViewPoller(client::Client daemon, int wake_fd) : daemon_(std::move(daemon)), wake_fd_(wake_fd) {
    std::thread([this] { poll_forever(); }).detach();
  }
  TopView latest() {
    const std::lock_guard lock(mutex_);
    return view_;
  }

 private:
  void poll_forever() {
    UsageSampler sampler(daemon_);
    for (;; std::this_thread::sleep_for(kRefreshInterval)) {
      auto view = collect_view(daemon_, sampler);
      const std::lock_guard lock(mutex_);
      if (view)
        view_ = std::move(*view);
      else
        view_.error = view.error().message;
      // The byte wakes the terminal's loop, which then redraws the view.
      (void)!::write(wake_fd_, "x", 1);
    }
  }

  client::Client daemon_;
  int wake_fd_;
  std::mutex mutex_;
  TopView view_{.summary = "..."};
};

std::string truncate_line(const std::string& line, size_t columns) {
  return display_width(line) <= columns ? line : ellipsize(line, columns);
}

void draw_view(const TopView& view, SortOrder order) {
  const TerminalSize size = terminal_size();
  const auto rows = static_cast<size_t>(std::max(size.rows, 4)),
             columns = static_cast<size_t>(std::max(size.columns, 20));
  const auto lines = split(escape_control_characters(render_view(view, order, rows - 1)), '\n');
  // The escape sequences move the cursor (H), erase the rest of a line (K) or of the screen (J), and dim the
  // key help on the last row (2m).
  std::string out = "\x1b[H";
  for (size_t i = 0; i < std::min(lines.size(), rows - 1); ++i)
    out += truncate_line(lines[i], columns) + "\x1b[K\r\n";
  out += "\x1b[J\x1b[" + std::to_string(rows) + ";1H\x1b[2m" +
         truncate_line("sort by: n name, c CPU, m memory   q quit", columns) + "\x1b[0m";
  std::fputs(out.c_str(), stdout);
  std::fflush(stdout);
}

// Returns false if the user wants to quit.
bool handle_top_key(SortOrder& order) {
  char key = 0;
  // In raw mode, Ctrl-C and Ctrl-D arrive as the bytes 3 and 4.
  if (::read(0, &key, 1) != 1 || key == 'q' || key == 3 || key == 4) return false;
  if (key == 'n') order = SortOrder::kName;
  if (key == 'c') order = SortOrder::kCpu;
  if (key == 'm') order = SortOrder::kMemory;
  return true;
}

Result<int> print_view_once(Session& session) {
  UsageSampler sampler(session.client);
  TRYV(collect_view(session.client, sampler));  // CPU usage needs two samples.
  std::this_thread::sleep_for(kRefreshInterval);
  TRY(const TopView view, collect_view(session.client, sampler));
  // The line limit 0 shows all rows.
  std::puts(render_view(view, SortOrder::kName, 0).c_str());
  return 0;
}

}  // namespace

Result<int> run_cluster_top(Session& session) {
  TRYV(session.client.negotiate_version());
  if (!::isatty(0) || !::isatty(1)) return print_view_once(session);
  int wake_pipe[2];
  if (::pipe(wake_pipe) != 0) return fail(sys_error(errno, "pipe"));
  // The poller writes to the pipe after each refresh, which wakes the loop below.
  ViewPoller poller(session.client, wake_pipe[1]);
  const SignalPipe signals(SignalPipe::Set::kInterrupts);
  const SignalPipe resizes(SignalPipe::Set::kResize);
  RawTerminal raw(/*enable=*/true);
  std::fputs(kEnterAlternateScreen, stdout);
  SortOrder order = SortOrder::kName;
  for (bool keep_running = true; keep_running;) {
    draw_view(poller.latest(), order);
    pollfd fds[] = {{0, POLLIN, 0}, {signals.fd(), POLLIN, 0}, {wake_pipe[0], POLLIN, 0}};
    if (::poll(fds, 3, -1) < 0) continue;
    char byte = 0;
    if (fds[2].revents) (void)!::read(wake_pipe[0], &byte, 1);
    // A resize only redraws the view. SIGINT and SIGTERM end it.
    if (fds[1].revents && ::read(signals.fd(), &byte, 1) == 1) keep_running = byte == SIGWINCH;
    if (keep_running && fds[0].revents) keep_running = handle_top_key(order);
  }
  std::fputs(kLeaveAlternateScreen, stdout);
  std::fflush(stdout);
  raw.restore();
  ::_exit(0);  // The poller may be blocked in a request.
}

}  // namespace panal::cli
