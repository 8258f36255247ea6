#include "sys/log/write_notifier.h"

#include <sys/inotify.h>

#include <array>

namespace panal {

LogBells::LogBells(AsioLoop& loop)
    : loop_(loop), events_(loop, Fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK))) {}

void LogBells::set(const std::string& path, std::function<void()> ring) {
  if (!std::exchange(listening_, true)) scope_.spawn(listen());
  const int watch = ::inotify_add_watch(events_.get(), path.c_str(), IN_MODIFY | IN_ONESHOT);
  if (watch >= 0)
    bells_[watch] = std::move(ring);
  else
    loop_.call_after(1s, std::move(ring));  // too many watches, or no file yet: look now and then
}

void LogBells::ring(int watch) {
  const auto it = bells_.find(watch);
  if (it == bells_.end()) return;
  const auto ring = std::move(it->second);
  bells_.erase(it);
  ring();
}

Task<void> LogBells::listen() {
  alignas(inotify_event) std::array<char, 16384> buffer;
  while (co_await events_.readable() == AsyncFd::Ready::kYes) {
    const ssize_t n = ::read(events_.get(), buffer.data(), buffer.size());
    for (ssize_t at = 0; at < n;) {
      const auto* event = reinterpret_cast<const inotify_event*>(buffer.data() + at);
      at += static_cast<ssize_t>(sizeof(inotify_event) + event->len);
      if (event->mask & IN_Q_OVERFLOW)
        while (!bells_.empty()) ring(bells_.begin()->first);
      else
        ring(event->wd);  // IN_IGNORED after IN_MODIFY finds none; alone it says that the file is gone
    }
  }
}

RingOnWrite ring_on_write(AsioLoop& loop) {
  return [bells = std::make_shared<LogBells>(loop)](const std::string& path, std::function<void()> ring) {
    bells->set(path, std::move(ring));
  };
}

}  // namespace panal
