#include "sys/process/systemd.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "base/text.h"

namespace panal {

static constexpr int kFirstFd = 3;
static constexpr int kMaxListenFds = 8192;
static const std::string kStoredPrefix = "stored-";

static std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

Systemd Systemd::from_environment() {
  Systemd out;
  // The sockets may be meant for another process, from which this one has inherited the environment.
  if (parse_int(variable("LISTEN_PID")) == ::getpid()) {
    const auto names = split(variable("LISTEN_FDNAMES"), ':');
    const int count = static_cast<int>(
        std::clamp<int64_t>(parse_int(variable("LISTEN_FDS")).value_or(0), 0, kMaxListenFds));
    for (int i = 0; i < count; ++i) {
      const int fd = kFirstFd + i;
      // Child processes must not inherit the socket. The call fails if the descriptor is not open.
      if (::fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) continue;
      const std::string name = static_cast<size_t>(i) < names.size() ? names[static_cast<size_t>(i)] : "";
      const auto key =
          name.starts_with(kStoredPrefix) ? parse_int(name.substr(kStoredPrefix.size())) : std::nullopt;
      if (key)
        out.stored_[static_cast<uint64_t>(*key)].emplace_back(fd);
      else
        out.sockets_.push_back({Fd(fd), name});
    }
  }
  out.notify_path_ = variable("NOTIFY_SOCKET");
  const std::string watchdog_pid = variable("WATCHDOG_PID");
  // The upper bound keeps the conversion to nanoseconds from overflowing.
  if (const auto limit = parse_int(variable("WATCHDOG_USEC"));
      limit && *limit > 0 && *limit < INT64_MAX / 1000 &&
      (watchdog_pid.empty() || parse_int(watchdog_pid) == ::getpid()))
    out.watchdog_interval_ = std::chrono::microseconds(*limit) / 2;
  for (const char* name :
       {"LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"})
    ::unsetenv(name);
  return out;
}

void Systemd::store(uint64_t key, std::span<const int> fds) const {
  send("FDSTORE=1\nFDPOLL=0\nFDNAME=" + kStoredPrefix + std::to_string(key), fds);
}

void Systemd::remove_stored(uint64_t key) const {
  notify("FDSTOREREMOVE=1\nFDNAME=" + kStoredPrefix + std::to_string(key));
}

void Systemd::send(std::string_view state, std::span<const int> fds) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (notify_path_.empty() || notify_path_.size() >= sizeof address.sun_path) return;
  std::memcpy(address.sun_path, notify_path_.data(), notify_path_.size());
  // A leading "@" denotes the abstract socket namespace.
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';
  const Fd fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // The next ping replaces a dropped one, whereas waiting for a full queue would block the event loop.
  const int flags = MSG_NOSIGNAL | (state == "WATCHDOG=1" ? MSG_DONTWAIT : 0);
  iovec text{const_cast<char*>(state.data()), state.size()};
  msghdr message{.msg_name = &address,
                 .msg_namelen = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + notify_path_.size()),
                 .msg_iov = &text,
                 .msg_iovlen = 1};
  std::vector<char> control(CMSG_SPACE(fds.size_bytes()));
  if (!fds.empty()) {
    const cmsghdr header{
        .cmsg_len = CMSG_LEN(fds.size_bytes()), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    std::memcpy(control.data(), &header, sizeof header);
    std::memcpy(control.data() + CMSG_LEN(0), fds.data(), fds.size_bytes());
    message.msg_control = control.data();
    message.msg_controllen = control.size();
  }
  if (fd) (void)!::sendmsg(fd.get(), &message, flags);
}

}  // namespace panal
