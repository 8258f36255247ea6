#include "sys/disk/inotify.h"

#include <sys/inotify.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/log.h"
#include "sys/loop/async_fd.h"

namespace panal {

namespace {

// Waits for events and discards them, because every user examines its files again. Returns false once the
// descriptor is closed.
Task<bool> wait_for_events(AsyncFd& inotify) {
  if (co_await inotify.readable() != AsyncFd::Ready::kYes) co_return false;
  std::array<char, 4096> events;
  while (::read(inotify.get(), events.data(), events.size()) > 0) {
  }
  co_return true;
}

class InotifyWatch final : public FileWatch {
 public:
  InotifyWatch(AsioLoop& loop, Fd fd) : loop_(loop), state_(std::make_shared<State>(loop, std::move(fd))) {
    state_->scope.spawn(read_events(state_));
  }
  ~InotifyWatch() override { state_->fd.close(); }

  Task<void> wait_for_change(Event& interrupt) override {
    // A change since the last call counts. Otherwise, wait on `interrupt`, which read_events() also notifies.
    if (std::exchange(state_->dirty, false)) co_return;
    // The descriptor is closed if inotify was unavailable, and the short timeout then polls the file.
    state_->interrupt = &interrupt;
    co_await interrupt.wait(loop_,
                            state_->fd.is_closed() ? 500ms : 5s);  // A lost wakeup only delays the reader.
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
  static Task<void> read_events(std::shared_ptr<State> state) {
    while (co_await wait_for_events(state->fd)) {
      state->dirty = true;
      if (state->interrupt) state->interrupt->notify(state->loop);
    }
  }

  AsioLoop& loop_;
  std::shared_ptr<State> state_;
};

class InotifyDirectories final : public DirectoryWatch {
 public:
  explicit InotifyDirectories(AsioLoop& loop) : loop_(loop) {}

  void add(const std::string& path, Changes changes) override {
    if (!fd_) {
      Fd fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
      if (!fd) return report_failure("inotify_init1", path);
      fd_.emplace(loop_, std::move(fd));
      scope_.spawn(read_events());
    }
    uint32_t mask = IN_ONLYDIR | IN_MASK_ADD | IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
    if (changes == Changes::kEntriesAndContent) mask |= IN_CLOSE_WRITE;
    if (::inotify_add_watch(fd_->get(), path.c_str(), mask) < 0 && errno != ENOENT && errno != ENOTDIR)
      report_failure("inotify_add_watch", path);
  }

 private:
  static void report_failure(const char* call, const std::string& path) {
    log::warn("failed to watch a directory", {{"error", sys_error(errno, call, path).message}});
  }

  Task<void> read_events() {
    while (co_await wait_for_events(*fd_))
      if (on_change) on_change();
  }

  AsioLoop& loop_;
  std::optional<AsyncFd> fd_;
  Scope scope_;
};

}  // namespace

std::unique_ptr<FileWatch> watch_file(AsioLoop& loop, const std::string& path) {
  Fd fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  ::inotify_add_watch(fd.get(), path.c_str(), IN_MODIFY | IN_MOVE_SELF);
  return std::make_unique<InotifyWatch>(loop, std::move(fd));
}

std::unique_ptr<DirectoryWatch> make_directory_watch(AsioLoop& loop) {
  return std::make_unique<InotifyDirectories>(loop);
}

// Watches the directory, or else its nearest existing ancestor. Returns false if that is impossible.
static bool watch_creations(int inotify, const std::string& dir) {
  constexpr uint32_t kEvents = IN_CREATE | IN_MOVED_TO | IN_MOVE_SELF | IN_ONLYDIR;
  const auto watch = [&] {
    return ::inotify_add_watch(inotify, dir.empty() ? "/" : dir.c_str(), kEvents) >= 0;
  };
  if (watch()) return true;
  if (errno != ENOENT || dir.empty() || !watch_creations(inotify, dir.substr(0, dir.rfind('/'))))
    return false;
  // The directory may have been created before its parent was watched.
  return watch() || errno == ENOENT;
}

Task<void> wait_for_directory_entry(AsioLoop& loop, std::vector<std::string> dirs) {
  const auto has_entry = [](const std::string& dir) { return !list_dir_or_empty(dir).empty(); };
  if (std::ranges::any_of(dirs, has_entry)) co_return;
  Fd descriptor(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!descriptor) co_return;
  AsyncFd inotify(loop, std::move(descriptor));
  const auto watch = [&inotify](const std::string& dir) { return watch_creations(inotify.get(), dir); };
  while (std::ranges::all_of(dirs, watch) && std::ranges::none_of(dirs, has_entry))
    if (!co_await wait_for_events(inotify)) co_return;
}

}  // namespace panal
