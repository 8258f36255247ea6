// Non-blocking I/O on the event loop. AsyncFd waits until a file descriptor is ready, and FdStream is a
// Stream on a socket, FIFO or terminal. The functions open and accept sockets.
#pragma once
#include <memory>
#include <optional>

#include "base/fd.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class AsyncFd {
 public:
  // Takes ownership of `fd` and makes it non-blocking.
  AsyncFd(AsioLoop& loop, Fd fd);
  ~AsyncFd();
  AsyncFd(const AsyncFd&) = delete;

  int get() const;
  enum class Ready { kYes, kTimeout, kClosed };
  // kYes means that poll() has confirmed the readiness. Each direction may have only one waiter at a time.
  Task<Ready> readable(std::optional<Duration> timeout = std::nullopt);
  Task<Ready> writable(std::optional<Duration> timeout = std::nullopt);
  // Returns when the peer has closed both directions, the connection has failed, or close() was called.
  Task<void> wait_for_hangup();
  // Runs `write` after the writes that were queued before it, so that one which waits for room is never
  // interleaved with another. It fails without running `write` if the descriptor is closed meanwhile.
  Task<Result<>> queue_write(Task<Result<>> write) { return run_in_turn(state_, std::move(write)); }
  // Closes the descriptor immediately. Pending and later waits return kClosed.
  void close();
  bool is_closed() const;

 private:
  struct State;
  struct Wait;
  // `events` is POLLIN, POLLOUT or POLLPRI. The wait keeps `state` alive if this object is destroyed.
  static Task<Ready> wait_ready(std::shared_ptr<State> state, short events, std::optional<Duration> timeout);
  static Task<Result<>> run_in_turn(std::shared_ptr<State> state, Task<Result<>> write);

  std::shared_ptr<State> state_;
};

class FdStream final : public Stream {
 public:
  FdStream(AsioLoop& loop, Fd fd) : fd_(loop, std::move(fd)) {}
  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override { return fd_.queue_write(write_now(data)); }
  void close_write() override;
  Task<void> wait_for_hangup() override { return fd_.wait_for_hangup(); }
  void close() override { fd_.close(); }
  AsyncFd& fd() { return fd_; }

 private:
  Task<Result<>> write_now(std::string_view data);

  AsyncFd fd_;
};

// Replaces a stale socket file, and sets the socket's `mode` and `group`. Fails with kConflict if a process
// listens there.
Result<Fd> listen_unix(const std::string& path, int mode, const std::string& group);
Result<Fd> listen_tcp(const std::string& host, uint16_t port);
// Returns the next connection, or an invalid descriptor once the listener is closed. It retries after errors.
// `peer` receives the client's IP address, or "@" for a Unix socket.
Task<Fd> accept_fd(Loop& loop, AsyncFd& listener, std::string* peer = nullptr);
// Returns the IP addresses of a host name or address. It blocks.
Result<std::vector<std::string>> resolve_host(const std::string& host);
// `host` must be an IP address; a name fails with kInvalid. `socket` may be a non-blocking TCP socket to
// connect, such as one from another namespace.
Task<Result<Fd>> connect_tcp(AsioLoop& loop, std::string host, uint16_t port, Duration timeout,
                             Fd socket = {});
// `type` is a socket type such as SOCK_STREAM. If the listener's backlog is full, the call fails with
// kUnavailable if `type` has SOCK_NONBLOCK, and blocks otherwise.
Result<Fd> connect_unix(const std::string& path, int type);

// Waits on a pidfd until the process has exited. It does not reap the process.
Task<Result<>> wait_pid(AsioLoop& loop, int pid, std::optional<Duration> timeout = std::nullopt);

}  // namespace panal
