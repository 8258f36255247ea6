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

constexpr std::chrono::milliseconds kPause(1000);      // between two looks
constexpr const char* kOpen = "\x1b[?1049h\x1b[?25l";  // a screen of its own, without a cursor
constexpr const char* kClose = "\x1b[?25h\x1b[?1049l";

/// Looks again and again beside the terminal, which must answer keys while nodes take their time.
class Looker {
 public:
  Looker(Engine engine, int told) : engine_(std::move(engine)), told_(told) {
    std::thread([this] { work(); }).detach();
  }
  Scene latest() {
    const std::lock_guard lock(mutex_);
    return scene_;
  }

 private:
  void work() {
    Loads loads(engine_);
    for (;; std::this_thread::sleep_for(kPause)) {
      auto scene = look_around(engine_, loads);
      const std::lock_guard lock(mutex_);
      if (scene)
        scene_ = std::move(*scene);
      else
        scene_.error = scene.error().message;
      (void)!::write(told_, "x", 1);
    }
  }

  Engine engine_;
  int told_;
  std::mutex mutex_;
  Scene scene_{.summary = "..."};
};

std::string cut_line(const std::string& line, size_t columns) {
  return screen_width(line) <= columns ? line : cut_text(line, columns);
}

void draw(const Scene& scene, Order order) {
  const ScreenSize size = screen_size();
  const auto rows = static_cast<size_t>(std::max(size.rows, 4)),
             columns = static_cast<size_t>(std::max(size.columns, 20));
  const auto lines = split(harmless(scene_text(scene, order, rows - 1)), '\n');
  std::string out = "\x1b[H";
  for (size_t i = 0; i < std::min(lines.size(), rows - 1); ++i)
    out += cut_line(lines[i], columns) + "\x1b[K\r\n";
  out += "\x1b[J\x1b[" + std::to_string(rows) + ";1H\x1b[2m" +
         cut_line("sort by: n name, c CPU, m memory   q quit", columns) + "\x1b[0m";
  std::fputs(out.c_str(), stdout);
  std::fflush(stdout);
}

/// False: enough seen.
bool take_key(Order& order) {
  char key = 0;
  if (::read(0, &key, 1) != 1 || key == 'q' || key == 3 || key == 4) return false;
  if (key == 'n') order = Order::kName;
  if (key == 'c') order = Order::kProcessors;
  if (key == 'm') order = Order::kMemory;
  return true;
}

Result<int> show_once(Session& s) {
  Loads loads(s.engine);
  TRYV(look_around(s.engine, loads));  // what is used is known from the second look on
  std::this_thread::sleep_for(kPause);
  TRY(const Scene scene, look_around(s.engine, loads));
  std::puts(scene_text(scene, Order::kName, 0).c_str());
  return 0;
}

}  // namespace

Result<int> watch_cluster(Session& s) {
  TRYV(s.engine.settle_version());
  if (!::isatty(0) || !::isatty(1)) return show_once(s);
  int news[2];
  if (::pipe(news) != 0) return fail(sys_error(errno, "pipe"));
  Looker looker(s.engine, news[1]);
  const Signals signals(Signals::Which::kEnds);
  RawTerminal raw(true);
  std::fputs(kOpen, stdout);
  Order order = Order::kName;
  for (bool goes_on = true; goes_on;) {
    draw(looker.latest(), order);
    pollfd waits[] = {{0, POLLIN, 0}, {signals.fd(), POLLIN, 0}, {news[0], POLLIN, 0}};
    if (::poll(waits, 3, -1) < 0) continue;
    char byte = 0;
    if (waits[2].revents) (void)!::read(news[0], &byte, 1);
    if (waits[1].revents && ::read(signals.fd(), &byte, 1) == 1) goes_on = byte == SIGWINCH;
    if (goes_on && waits[0].revents) goes_on = take_key(order);
  }
  std::fputs(kClose, stdout);
  std::fflush(stdout);
  raw.restore();
  ::_exit(0);  // nobody waits for what nodes still have to say
}

}  // namespace panal::cli
