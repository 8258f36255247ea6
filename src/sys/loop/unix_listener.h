// Implements LocalListener on a Unix socket.
#pragma once
#include <list>

#include "sys/loop/async_fd.h"

namespace panal {

class UnixListener final : public LocalListener {
 public:
  UnixListener(AsioLoop& loop, Fd socket, std::function<Task<void>(Stream&)> serve)
      : loop_(loop), socket_(loop, std::move(socket)), serve_(std::move(serve)) {
    scope_.spawn(accept_loop());
  }
  Task<void> shutdown() override;

 private:
  Task<void> accept_loop();
  Task<void> serve_connection(Fd fd);

  AsioLoop& loop_;
  AsyncFd socket_;
  std::function<Task<void>(Stream&)> serve_;
  std::list<Stream*> connections_;
  Scope scope_;
};

// Returns a ListenLocal function that creates listeners on `loop`.
ListenLocal unix_listener_factory(AsioLoop& loop);

}  // namespace panal
