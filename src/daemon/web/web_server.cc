#include "daemon/web/web_server.h"

#include "login/throttle.h"

namespace panal::web {

void WebServer::listen(Fd socket) {
  if (listener_) listener_->close();
  listener_ = std::make_shared<AsyncFd>(loop_, std::move(socket));
  scope_.spawn(accept_loop(listener_));
}

void WebServer::close() {
  if (listener_) std::exchange(listener_, nullptr)->close();
  for (Connection& connection : connections_) connection.stream->close();
  tls_ = nullptr;
}

// A socket for both IP versions reports an IPv4 client as "::ffff:192.0.2.1".
static std::string unmap_ipv4(const std::string& address) {
  constexpr std::string_view kPrefix = "::ffff:";
  return address.starts_with(kPrefix) && address.contains('.') ? address.substr(kPrefix.size()) : address;
}

Task<void> WebServer::accept_loop(std::shared_ptr<AsyncFd> listener) {
  std::string address;
  while (Fd fd = co_await accept_fd(loop_, *listener, &address)) {
    if (connections_.size() < kMaxConnections) scope_.spawn(serve(std::move(fd), unmap_ipv4(address)));
    co_await loop_.yield();  // A flood of connections must not keep the loop to itself.
  }
}

void WebServer::evict_anonymous(const std::string& network) {
  size_t total = 0, of_network = 0;
  for (auto connection = connections_.rbegin(); connection != connections_.rend(); ++connection) {
    if (!connection->is_anonymous || connection->is_evicted) continue;
    const bool is_excess = connection->network == network && ++of_network > kMaxAnonymousPerNetwork;
    if (!is_excess && ++total <= kMaxAnonymous) continue;
    connection->is_evicted = true;
    connection->stream->close();
  }
}

void WebServer::start_deadline(Connection& connection, Duration duration) {
  cancel_deadline(connection);
  connection.deadline = loop_.call_after(duration, [&connection] { connection.stream->close(); });
}

void WebServer::cancel_deadline(Connection& connection) {
  if (connection.deadline) loop_.cancel(*std::exchange(connection.deadline, std::nullopt));
}

Task<void> WebServer::serve(Fd fd, std::string address) {
  TlsStream stream(loop_, std::move(fd), tls_, TlsStream::Side::kWebServer);
  const auto position = connections_.insert(connections_.end(), {&stream, login::client_network(address)});
  Connection& connection = *position;
  evict_anonymous(connection.network);

  bool is_authenticated = false;
  const std::function<void()> on_authenticated = [&] {
    is_authenticated = true;
    connection.is_anonymous = false;
    cancel_deadline(connection);
  };
  const std::function<Task<void>(HttpExchange&)> handler = [&](HttpExchange& http) {
    return handler_(http, on_authenticated);
  };
  const std::function<void(bool)> set_idle = [&](bool is_idle) {
    if (is_idle) connection.is_anonymous = !std::exchange(is_authenticated, false);
    start_deadline(connection, kDeadline);
  };
  if (co_await stream.handshake(HttpServer::kHandshakeTimeout)) {
    // As on the API's other ports, a stream waits without a limit for a user who does not read.
    stream.set_write_timeout(std::nullopt);
    co_await serve_http(stream, std::move(address), handler, &loop_, set_idle);
    stream.close_write();
  }
  cancel_deadline(connection);
  connections_.erase(position);
}

}  // namespace panal::web
