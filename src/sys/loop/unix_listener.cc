#include "sys/loop/unix_listener.h"

namespace panal {

static constexpr size_t kMaxConnections = 64;

Task<void> UnixListener::accept_loop() {
  // A connection over the limit is closed.
  while (Fd fd = co_await accept_fd(loop_, socket_))
    if (connections_.size() < kMaxConnections) scope_.spawn(serve_connection(std::move(fd)));
}

Task<void> UnixListener::serve_connection(Fd fd) {
  FdStream stream(loop_, std::move(fd));
  const auto position = connections_.insert(connections_.end(), &stream);
  co_await serve_(stream);
  connections_.erase(position);
}

Task<void> UnixListener::shutdown() {
  socket_.close();
  for (auto* stream : connections_) stream->close();
  co_await scope_.join();
}

ListenLocal unix_listener_factory(AsioLoop& loop) {
  return [&loop](const std::string& path,
                 std::function<Task<void>(Stream&)> serve) -> Result<std::unique_ptr<LocalListener>> {
    TRY(Fd socket, listen_unix(path, 0600, /*group=*/""));
    return std::make_unique<UnixListener>(loop, std::move(socket), std::move(serve));
  };
}

}  // namespace panal
