#include "sys/loop/async_fd.h"

#include <arpa/inet.h>
#include <grp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <array>
#include <cstring>

#include "base/log.h"
#include "base/text.h"
#include "io/async_mutex.h"
#include "io/dial_error.h"
#include "sys/loop/loop_context.h"
#include "sys/loop/socket_address.h"

namespace panal {

struct AsyncFd::State {
  State(AsioLoop& event_loop, int fd) : loop(event_loop), descriptor(context_of(event_loop).io) {
    boost::system::error_code error;
    descriptor.assign(fd, error);
    if (error) {  // A regular file or an invalid descriptor is never ready.
      if (fd >= 0) ::close(fd);
      is_closed = true;
    }
  }
  AsioLoop& loop;
  asio::posix::stream_descriptor descriptor;
  bool is_closed = false;
  AsyncMutex write_mutex;
};

// One suspended wait. The readiness handler and the timer race, and the first one resumes the coroutine.
struct AsyncFd::Wait {
  Wait(std::shared_ptr<State> fd_state, short poll_events)
      : state(std::move(fd_state)), events(poll_events) {}

  // Starts the asynchronous wait, and repeats it after a false wakeup. Asio can report readiness that belongs
  // to another descriptor. It queues the events of one epoll_wait() with pointers to pooled per-descriptor
  // objects. If an earlier handler of that batch closes a descriptor and opens another, the new one reuses
  // the object and receives the stale event. Each wakeup is therefore confirmed with poll().
  static void arm(const std::shared_ptr<Wait>& wait) {
    using Descriptor = asio::posix::stream_descriptor;
    const auto type = wait->events == POLLIN    ? Descriptor::wait_read
                      : wait->events == POLLOUT ? Descriptor::wait_write
                                                : Descriptor::wait_error;
    wait->state->descriptor.async_wait(type, [wait](const boost::system::error_code& error) {
      if (wait->result) return;
      if (error || wait->state->is_closed) return wait->finish(Ready::kClosed);
      pollfd request{.fd = wait->state->descriptor.native_handle(), .events = wait->events};
      if (::poll(&request, 1, 0) == 0) return arm(wait);
      wait->finish(Ready::kYes);
    });
  }

  void finish(Ready ready) {
    result = ready;
    if (timer) state->loop.cancel(timer);
    handle.resume();
  }

  const std::shared_ptr<State> state;
  const short events;
  std::coroutine_handle<> handle;
  TimerId timer = 0;
  std::optional<Ready> result;
};

AsyncFd::AsyncFd(AsioLoop& loop, Fd fd) : state_(std::make_shared<State>(loop, fd.release())) {
  boost::system::error_code ignored;
  state_->descriptor.non_blocking(true, ignored);
}
AsyncFd::~AsyncFd() { close(); }
int AsyncFd::get() const { return state_->descriptor.native_handle(); }
bool AsyncFd::is_closed() const { return state_->is_closed; }

void AsyncFd::close() {
  if (state_->is_closed) return;
  state_->is_closed = true;
  boost::system::error_code ignored;
  state_->descriptor.close(ignored);
}

Task<AsyncFd::Ready> AsyncFd::wait_ready(std::shared_ptr<State> state, short events,
                                         std::optional<Duration> timeout) {
  struct Awaiter {
    std::shared_ptr<Wait> wait;
    std::optional<Duration> timeout;

    bool await_ready() const { return wait->state->is_closed; }
    void await_suspend(std::coroutine_handle<> handle) {
      wait->handle = handle;
      Wait::arm(wait);
      if (timeout)
        wait->timer =
            wait->state->loop.call_after(*timeout, [wait = wait] { wait->finish(Ready::kTimeout); });
    }
    Ready await_resume() const { return wait->result.value_or(Ready::kClosed); }
  };
  Awaiter awaiter{std::make_shared<Wait>(std::move(state), events), timeout};
  co_return co_await awaiter;
}

Task<AsyncFd::Ready> AsyncFd::readable(std::optional<Duration> timeout) {
  return wait_ready(state_, POLLIN, timeout);
}
Task<AsyncFd::Ready> AsyncFd::writable(std::optional<Duration> timeout) {
  return wait_ready(state_, POLLOUT, timeout);
}

Task<Result<>> AsyncFd::run_in_turn(std::shared_ptr<State> state, Task<Result<>> write) {
  const auto lock = co_await state->write_mutex.lock(state->loop);
  // The stream that `write` refers to may no longer exist.
  if (state->is_closed) co_return fail(Code::kCancelled, "write: closed");
  co_return co_await std::move(write);
}

Task<void> AsyncFd::wait_for_hangup() {
  for (;;) {
    if (is_closed()) co_return;
    // poll() reports POLLHUP and POLLERR even if no events are requested.
    pollfd poll_request{.fd = get()};
    if (::poll(&poll_request, 1, 0) > 0 && (poll_request.revents & (POLLHUP | POLLERR))) co_return;
    // A wait for POLLPRI ends on a hangup or an error, but not on ordinary input.
    if (co_await wait_ready(state_, POLLPRI, std::nullopt) == Ready::kClosed) co_return;
    if (::poll(&poll_request, 1, 0) == 0)
      co_await state_->loop.sleep(1s);  // Unread urgent data also causes a wakeup.
  }
}

Task<Result<size_t>> FdStream::read(std::span<char> buffer) {
  for (;;) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "read: closed");
    const ssize_t n = ::read(fd_.get(), buffer.data(), buffer.size());
    if (n >= 0) co_return static_cast<size_t>(n);
    if (errno == EINTR) continue;
    if (errno == EIO) co_return size_t{0};  // The other side of a terminal was closed.
    if (errno != EAGAIN) co_return fail(sys_error(errno, "read"));
    const auto ready = co_await fd_.readable();
    if (ready != AsyncFd::Ready::kYes) co_return fail(Code::kCancelled, "read: closed");
  }
}

Task<Result<>> FdStream::write_now(std::string_view data) {
  while (!data.empty()) {
    if (fd_.is_closed()) co_return fail(Code::kCancelled, "write: closed");
    // send() avoids SIGPIPE, but works only on sockets. Pipes and terminals need write().
    ssize_t n = ::send(fd_.get(), data.data(), data.size(), MSG_NOSIGNAL);
    if (n < 0 && errno == ENOTSOCK) n = ::write(fd_.get(), data.data(), data.size());
    if (n >= 0) {
      data.remove_prefix(static_cast<size_t>(n));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno != EAGAIN) co_return fail(sys_error(errno, "write"));
    const auto ready = co_await fd_.writable();
    if (ready != AsyncFd::Ready::kYes) co_return fail(Code::kCancelled, "write: closed");
  }
  co_return Result<>{};
}

void FdStream::close_write() {
  if (!fd_.is_closed()) ::shutdown(fd_.get(), SHUT_WR);
}

static sockaddr_un unix_address(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, path.c_str(), sizeof address.sun_path - 1);
  return address;
}

// Returns a path to the socket that fits in sun_path. A longer one is reached through a descriptor of its
// directory in /proc/self/fd, which is returned too and must stay open while the path is used.
static Result<std::pair<std::string, Fd>> short_path(const std::string& path) {
  if (path.size() < sizeof(sockaddr_un::sun_path)) return std::pair{path, Fd()};
  const size_t slash = path.rfind('/');
  Fd dir(::open(path.substr(0, slash).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path.substr(0, slash)));
  std::string short_name = "/proc/self/fd/" + std::to_string(dir.get()) + path.substr(slash);
  if (short_name.size() >= sizeof(sockaddr_un::sun_path))
    return fail(Code::kInvalid, "socket path too long: " + path);
  return std::pair{std::move(short_name), std::move(dir)};
}

Result<Fd> connect_unix(const std::string& path, int type) {
  Fd fd(::socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
  if (!fd) return fail(sys_error(errno, "socket"));
  TRY(auto reachable, short_path(path));
  const sockaddr_un address = unix_address(reachable.first);
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    const int code = errno;
    Error error = sys_error(code, "connect", path);
    if (code == EAGAIN) error.code = Code::kUnavailable;
    return std::unexpected(std::move(error));
  }
  return fd;
}

Result<Fd> listen_unix(const std::string& path, int mode, const std::string& group) {
  if (auto alive = connect_unix(path, SOCK_STREAM))
    return fail(Code::kConflict, "listen " + path + ": another daemon is already listening on this socket");
  ::unlink(path.c_str());
  Fd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) return fail(sys_error(errno, "socket"));
  TRY(auto reachable, short_path(path));
  const sockaddr_un address = unix_address(reachable.first);
  const struct group* named = group.empty() ? nullptr : ::getgrnam(group.c_str());
  const auto number = parse_int(group);
  const bool is_group_id = number && *number >= 0 && *number < int64_t{UINT32_MAX};
  // The default group, "docker", does not have to exist.
  if (!group.empty() && !named && !is_group_id && group != "docker")
    return fail(Code::kInvalid, "can't create unix socket " + path + ": group " + group + " not found");
  // Only the owner can connect until the mode and the group are set.
  const mode_t old = ::umask(0177);
  const int bound = ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  const int error = errno;
  ::umask(old);
  if (bound != 0) return fail(sys_error(error, "bind", path));
  if (::chmod(path.c_str(), static_cast<mode_t>(mode)) != 0) return fail(sys_error(errno, "chmod", path));
  if (named || is_group_id) {
    const gid_t id = named ? named->gr_gid : static_cast<gid_t>(*number);
    // The user did not ask for the default group, so the socket stays usable by its owner if that fails.
    if (::chown(path.c_str(), 0, id) != 0 && group != "docker") return fail(sys_error(errno, "chown", path));
  }
  if (::listen(fd.get(), SOMAXCONN) != 0) return fail(sys_error(errno, "listen", path));
  return fd;
}

Result<Fd> listen_tcp(const std::string& host, uint16_t port) {
  TRY(const SocketAddress address, SocketAddress::parse({host, port}));
  Fd fd(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) return fail(sys_error(errno, "socket"));
  const int one = 1;
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  const std::string name = host + ":" + std::to_string(port);
  if (::bind(fd.get(), address.get(), address.size) != 0) return fail(sys_error(errno, "bind", name));
  if (::listen(fd.get(), 256) != 0) return fail(sys_error(errno, "listen", name));
  return fd;
}

Task<Fd> accept_fd(Loop& loop, AsyncFd& listener, std::string* peer) {
  while (!listener.is_closed()) {
    sockaddr_storage address{};
    socklen_t length = sizeof address;
    Fd fd(::accept4(listener.get(), reinterpret_cast<sockaddr*>(&address), &length,
                    SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (fd) {
      if (address.ss_family != AF_UNIX) {
        const int one = 1;
        ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
      }
      if (peer) {
        char text[INET6_ADDRSTRLEN] = "@";
        if (address.ss_family == AF_INET)
          ::inet_ntop(AF_INET, &reinterpret_cast<sockaddr_in*>(&address)->sin_addr, text, sizeof text);
        if (address.ss_family == AF_INET6)
          ::inet_ntop(AF_INET6, &reinterpret_cast<sockaddr_in6*>(&address)->sin6_addr, text, sizeof text);
        *peer = text;
      }
      co_return std::move(fd);
    }
    if (errno == EAGAIN) {
      if (co_await listener.readable() == AsyncFd::Ready::kClosed) break;
    } else if (errno != EINTR && errno != ECONNABORTED) {  // The latter concerns only one queued connection.
      log::warn("failed to accept a connection", {{"error", sys_error(errno, "accept").message}});
      co_await loop.sleep(100ms);  // The process is probably out of file descriptors.
    }
  }
  co_return Fd();
}

Result<std::vector<std::string>> resolve_host(const std::string& host) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0)
    return fail(Code::kUnavailable, "lookup " + host + ": " + ::gai_strerror(error));
  std::vector<std::string> out;
  char text[NI_MAXHOST];
  for (const addrinfo* a = found; a; a = a->ai_next)
    if (::getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
      out.emplace_back(text);
  ::freeaddrinfo(found);
  return out;
}

static std::unexpected<Error> dial_error(int error, const std::string& name) {
  return fail(Code::kUnavailable, error == EHOSTUNREACH ? kNoRouteToHost : kDialFailed,
              sys_error(error, "dial tcp", name).message);
}

Task<Result<Fd>> connect_tcp(AsioLoop& loop, std::string host, uint16_t port, Duration timeout, Fd socket) {
  CO_TRY(const SocketAddress address, SocketAddress::parse({host, port}));
  Fd fd = socket ? std::move(socket)
                 : Fd(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) co_return fail(sys_error(errno, "socket"));
  const int one = 1;
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  const std::string name = host + ":" + std::to_string(port);
  if (::connect(fd.get(), address.get(), address.size) == 0) co_return std::move(fd);
  if (errno != EINPROGRESS) co_return dial_error(errno, name);
  // AsyncFd closes its descriptor, so it waits on a duplicate.
  Fd copy(::fcntl(fd.get(), F_DUPFD_CLOEXEC, 0));
  if (!copy) co_return fail(with_reason(kDialFailed, sys_error(errno, "dial tcp", name)));
  AsyncFd pending(loop, std::move(copy));
  const auto ready = co_await pending.writable(timeout);
  if (ready == AsyncFd::Ready::kTimeout)
    co_return fail(Code::kTimeout, kDialFailed, "dial tcp " + name + ": i/o timeout");
  if (ready == AsyncFd::Ready::kClosed)
    co_return fail(Code::kUnavailable, kDialFailed, "dial tcp " + name + ": failed to poll the socket");
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error) co_return dial_error(error, name);
  co_return std::move(fd);
}

Task<Result<>> wait_pid(AsioLoop& loop, int pid, std::optional<Duration> timeout) {
  Fd fd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!fd) {
    // ESRCH means that the process is already gone.
    if (errno == ESRCH) co_return Result<>{};
    co_return fail(sys_error(errno, "pidfd_open"));
  }
  AsyncFd watched(loop, std::move(fd));
  const auto ready = co_await watched.readable(timeout);
  if (ready == AsyncFd::Ready::kTimeout)
    co_return fail(Code::kTimeout, "process " + std::to_string(pid) + " is still running");
  if (ready == AsyncFd::Ready::kClosed)
    co_return fail(Code::kInternal, "failed to wait for process " + std::to_string(pid));
  co_return Result<>{};
}

}  // namespace panal
