#include "sys/log/write_notifier.h"

#include <sys/inotify.h>

#include <array>

namespace panal {

WriteNotifier::WriteNotifier(AsioLoop& loop)
    : loop_(loop), events_(loop, Fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK))) {}

void WriteNotifier::watch_once(const std::string& path, std::function<void()> notify) {
  if (!std::exchange(listening_, true)) scope_.spawn(listen());
  const int watch = ::inotify_add_watch(events_.get(), path.c_str(), IN_MODIFY | IN_ONESHOT);
  if (watch >= 0)
    callbacks_[watch] = std::move(notify);
  else
    loop_.call_after(1s, std::move(notify));  // too many watches or no file yet, so poll
}

void WriteNotifier::notify(int watch) {
  const auto it = callbacks_.find(watch);
  if (it == callbacks_.end()) return;
  // The entry is removed before the call, because the callback may watch the file again.
  const auto notify = std::move(it->second);
  callbacks_.erase(it);
  notify();
}

Task<void> WriteNotifier::listen() {
  alignas(inotify_event) std::array<char, 16384> buffer;
  while (co_await events_.readable() == AsyncFd::Ready::kYes) {
    const ssize_t n = ::read(events_.get(), buffer.data(), buffer.size());
    for (ssize_t at = 0; at < n;) {
      const auto* event = reinterpret_cast<const inotify_event*>(buffer.data() + at);
      at += static_cast<ssize_t>(sizeof(inotify_event) + event->len);
      if (event->mask & IN_Q_OVERFLOW) {
        // The kernel has dropped events, so any of the files may have been written.
        while (!callbacks_.empty()) notify(callbacks_.begin()->first);
      } else {
        // IN_IGNORED follows IN_MODIFY and then finds no callback. On its own, it means that the file was
        // deleted.
        notify(event->wd);
      }
    }
  }
}

NotifyOnWrite make_write_notifier(AsioLoop& loop) {
  return [notifier = std::make_shared<WriteNotifier>(loop)](const std::string& path,
                                                            std::function<void()> callback) {
    notifier->watch_once(path, std::move(callback));
  };
}

}  // namespace panal
