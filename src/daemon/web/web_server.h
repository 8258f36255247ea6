// Accepts the TLS connections of browsers, and limits what those without a login can hold. When there are too
// many of them, the oldest one is closed, so that idle connections cannot lock anyone out.
#pragma once
#include <list>

#include "sys/http/server.h"

namespace panal::web {

// Must live until the process exits.
class WebServer {
 public:
  static constexpr size_t kMaxConnections = 1024;
  static constexpr size_t kMaxAnonymous = 256, kMaxAnonymousPerNetwork = 32;
  static constexpr size_t kMaxAnonymousRequestBytes = 128 << 10;
  // For the header of each request, and again for the rest of the exchange unless it has a valid token.
  static constexpr Duration kDeadline = 30s;

  // The handler calls `on_authenticated` once it has accepted the request's token.
  using Handler = std::function<Task<void>(HttpExchange&, std::function<void()> on_authenticated)>;
  WebServer(AsioLoop& loop, Handler handler) : loop_(loop), handler_(std::move(handler)) {}

  // Replaces the listening socket, and keeps the established connections.
  void listen(Fd socket);
  void set_tls(TlsContext tls) { tls_ = std::move(tls); }
  // Closes the socket and all connections.
  void close();

 private:
  struct Connection {
    Stream* stream;
    std::string network;
    bool is_anonymous = true;  // Its last request had no valid token.
    bool is_evicted = false;
    std::optional<TimerId> deadline = {};
  };
  Task<void> accept_loop(std::shared_ptr<AsyncFd> listener);
  Task<void> serve(Fd fd, std::string address);
  void evict_anonymous(const std::string& network);
  void start_deadline(Connection& connection);
  void cancel_deadline(Connection& connection);

  AsioLoop& loop_;
  const Handler handler_;
  TlsContext tls_;
  std::shared_ptr<AsyncFd> listener_;
  std::list<Connection> connections_;  // oldest first
  Scope scope_;
};

}  // namespace panal::web
