#include "cli/attach/hijack.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

#include "cli/attach/stream_copier.h"
#include "cli/terminal/terminal.h"

namespace panal::cli {

namespace {

class Conversation {
 public:
  Conversation(Stream stream, const Talk& wish)
      : stream_(std::move(stream)),
        wish_(wish),
        frames_(stream_.multiplexed),
        keys_(wish.detach_keys),
        raw_(wish.sends_input && wish.terminal && ::isatty(0)),
        signals_(wish.signals),
        reads_(wish.sends_input) {}

  Result<TalkEnd> run() {
    bool open = stream_.early.empty() || frames_.take(stream_.early);
    while (open && !detached_) {
      pollfd waits[] = {{stream_.fd.get(), static_cast<short>(POLLIN | (to_send_.empty() ? 0 : POLLOUT)), 0},
                        {signals_.fd(), POLLIN, 0},
                        {reads_ && to_send_.empty() ? 0 : -1, POLLIN, 0}};
      if (::poll(waits, 3, -1) < 0) continue;
      if (waits[1].revents) hear();
      if (waits[2].revents) read_input();
      if (!to_send_.empty()) send_input();
      if (waits[0].revents & (POLLIN | POLLHUP | POLLERR)) open = read_output();
    }
    raw_.restore();
    if (detached_) return TalkEnd::kDetached;
    if (!frames_.error().empty()) return fail(Code::kInternal, frames_.error());
    return TalkEnd::kClosed;
  }

 private:
  void hear() {
    for (int number = signals_.next(); number; number = signals_.next()) {
      if (number == SIGWINCH) {
        if (wish_.on_resize) wish_.on_resize();
      } else if (wish_.on_signal) {
        wish_.on_signal(number);
      }
    }
  }

  void read_input() {
    char data[32768];
    const ssize_t n = ::read(0, data, sizeof data);
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) return;
    if (n > 0) {
      const std::string_view typed(data, static_cast<size_t>(n));
      to_send_ = wish_.terminal ? keys_.filter(typed, detached_) : std::string(typed);
      return;
    }
    reads_ = false;
    ::shutdown(stream_.fd.get(), SHUT_WR);
  }

  void send_input() {
    const ssize_t n = ::send(stream_.fd.get(), to_send_.data(), to_send_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n > 0) to_send_.erase(0, static_cast<size_t>(n));
    if (n < 0 && errno != EAGAIN && errno != EINTR) {
      to_send_.clear();
      reads_ = false;  // the program reads no more
    }
  }

  bool read_output() {
    char data[32768];
    const ssize_t n = ::recv(stream_.fd.get(), data, sizeof data, MSG_DONTWAIT);
    if (n < 0) return errno == EAGAIN || errno == EINTR;
    return n > 0 && frames_.take({data, static_cast<size_t>(n)});
  }

  Stream stream_;
  const Talk& wish_;
  Frames frames_;
  DetachKeys keys_;
  RawTerminal raw_;
  Signals signals_;
  std::string to_send_;
  bool reads_, detached_ = false;
};

}  // namespace

Result<TalkEnd> talk(Stream stream, const Talk& wish) { return Conversation(std::move(stream), wish).run(); }

void send_size(Engine& engine, const std::string& path, int tries, int more) {
  const ScreenSize size = screen_size();
  if (size.rows == 0 && size.columns == 0) return;
  const std::string query =
      "/resize?h=" + std::to_string(size.rows + more) + "&w=" + std::to_string(size.columns + more);
  for (int i = 0; i < tries && !engine.call("POST", path + query); ++i) ::usleep(10'000 * (i + 1));
}

}  // namespace panal::cli
