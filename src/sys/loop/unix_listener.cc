#include "sys/loop/unix_listener.h"

namespace panal {

static constexpr size_t kMaxConnections = 64;

Task<void> UnixListener::accept_loop() {
  while (!socket_.is_closed()) {
    auto fd = co_await accept_fd(socket_, /*peer=*/nullptr);
    if (!fd && fd.error().code == Code::kCancelled) co_return;
    // A connection over the limit is closed. After an error, such as a lack of descriptors, the loop backs
    // off.
    if (fd && connections_.size() < kMaxConnections)
      scope_.spawn(serve_connection(std::move(*fd)));
    else if (!fd)
      co_await loop_.sleep(100ms);
  }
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
