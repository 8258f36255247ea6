#include "sys/disk/inotify_watch.h"

#include <sys/inotify.h>

#include <array>

#include "sys/loop/async_fd.h"

namespace panal {

namespace {

class InotifyWatch final : public FileWatch {
 public:
  InotifyWatch(AsioLoop& loop, Fd fd) : loop_(loop), state_(std::make_shared<State>(loop, std::move(fd))) {
    start(state_);
  }
  ~InotifyWatch() override { state_->fd.close(); }

  Task<void> wait_for_change(Event& interrupt) override {
    // A change since the last call counts. Otherwise, wait on `interrupt`, which read_events() also notifies.
    if (std::exchange(state_->dirty, false)) co_return;
    // The descriptor is closed if inotify was unavailable, and the short timeout then polls the file.
    state_->interrupt = &interrupt;
    (void)co_await interrupt.wait(
        loop_, state_->fd.is_closed() ? 500ms : 5s);  // A lost wakeup only delays the reader.
    state_->interrupt = nullptr;
    state_->dirty = false;
  }

 private:
  struct State {
    State(AsioLoop& l, Fd f) : loop(l), fd(l, std::move(f)) {}
    AsioLoop& loop;
    AsyncFd fd;
    bool dirty = false;
    Event* interrupt = nullptr;
    Scope scope;
  };
  // The coroutine shares the state, so it can finish after the watch is destroyed.
  static void start(std::shared_ptr<State> state) { state->scope.spawn(read_events(state)); }
  static Task<void> read_events(std::shared_ptr<State> state) {
    alignas(inotify_event) std::array<char, 4096> buffer;
    for (;;) {
      const auto ready = co_await state->fd.readable();
      if (ready == AsyncFd::Ready::kClosed) co_return;
      while (::read(state->fd.get(), buffer.data(), buffer.size()) > 0) {
      }
      state->dirty = true;
      if (state->interrupt) state->interrupt->notify(state->loop);
    }
  }

  AsioLoop& loop_;
  std::shared_ptr<State> state_;
};

}  // namespace

std::unique_ptr<FileWatch> watch_file(AsioLoop& loop, const std::string& path) {
  Fd fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  ::inotify_add_watch(fd.get(), path.c_str(), IN_MODIFY | IN_MOVE_SELF);
  return std::make_unique<InotifyWatch>(loop, std::move(fd));
}

}  // namespace panal
