#include "sys/disk/inotify_directories.h"

#include <sys/inotify.h>

#include <array>

#include "base/log.h"
#include "sys/loop/async_fd.h"

namespace panal {

namespace {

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
    alignas(inotify_event) std::array<char, 4096> buffer;
    while (co_await fd_->readable() != AsyncFd::Ready::kClosed) {
      while (::read(fd_->get(), buffer.data(), buffer.size()) > 0) {
      }
      if (on_change) on_change();
    }
  }

  AsioLoop& loop_;
  std::optional<AsyncFd> fd_;
  Scope scope_;
};

}  // namespace

std::unique_ptr<DirectoryWatch> make_directory_watch(AsioLoop& loop) {
  return std::make_unique<InotifyDirectories>(loop);
}

}  // namespace panal
