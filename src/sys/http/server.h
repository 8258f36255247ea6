// The HTTP/1.1 server of the API. It accepts connections on any number of listeners, keeps them alive, and
// calls the handler once per request. Its owner calls stop() to close all listeners and connections, and then
// join().
#pragma once
#include <functional>
#include <list>
#include <memory>

#include "base/task.h"
#include "io/stream.h"
#include "sys/loop/async_fd.h"
#include "sys/tls/tls_stream.h"

namespace panal {

// Splits a request target into the API version, the path and the query.
// Returns false if the target is not a path, has a NUL in its path or has over 1024 query parameters.
bool parse_target(std::string_view target, HttpRequest& out);

// serve_http() serves one connection until it ends. It closes `stream` itself only after a handler has used
// on_close(), or if the unread rest of a request body times out. It calls `set_idle(true)` while it waits for
// a request, and `set_idle(false)` when the header has arrived. Without `loop` it enforces no timeouts.
// `http2` receives a connection that starts with the HTTP/2 preface, which is rejected otherwise.
// `certificate` has the names in the client's verified certificate.
using ServeStream = std::function<Task<void>(Stream&)>;
Task<void> serve_http(
    Stream& stream, std::string remote, const std::function<Task<void>(HttpExchange&)>& handler,
    Loop* loop = nullptr, const std::function<void(bool)>& set_idle = [](bool) {},
    const ServeStream& http2 = nullptr, Peer certificate = {});

class HttpServer {
 public:
  static constexpr size_t kMaxConnections = 4096, kMaxRemoteConnections = 1024;  // Per listener.
  static constexpr size_t kMaxHandshakes = 64;
  static constexpr Duration kHandshakeTimeout = 10s, kHeaderTimeout = 300s;  // For remote connections.
  HttpServer(AsioLoop& loop, std::function<Task<void>(HttpExchange&)> handler, ServeStream http2 = nullptr)
      : loop_(loop), handler_(std::move(handler)), http2_(std::move(http2)) {}

  enum class Origin { kLocal, kRemote };
  // With a context, the listener uses TLS. If more than kMaxHandshakes are in progress, the oldest is
  // aborted, so that idle connections cannot lock out clients.
  void listen(Fd listener, Origin origin, TlsContext tls = nullptr);
  // These two keep the established connections.
  void replace_tls(const TlsContext& tls);
  void stop_listening();
  void stop();
  auto join() { return scope_.join(); }

 private:
  struct Listener {
    Listener(AsioLoop& loop, Fd socket, Origin listener_origin, TlsContext context)
        : fd(loop, std::move(socket)), origin(listener_origin), tls(std::move(context)) {}
    AsyncFd fd;
    Origin origin;
    TlsContext tls;
    size_t open_connections = 0;
  };
  Task<void> accept_loop(Listener& listener);
  Task<void> serve_connection(Listener& listener, Fd fd, std::string peer);
  Task<void> serve_tls_connection(Listener& listener, Fd fd, std::string peer);
  Task<void> serve(Stream& stream, Origin origin, std::string peer, Peer certificate = {});

  AsioLoop& loop_;
  std::function<Task<void>(HttpExchange&)> handler_;
  ServeStream http2_;
  std::list<Listener> listeners_;
  std::list<Stream*> connections_, handshakes_;
  Scope scope_;
};

}  // namespace panal
