#include "daemon/web/web_server.h"

#include "login/throttle.h"

namespace panal::web {
namespace {

// Limits the input of a request until its token is accepted. A client that sends fast enough never makes a
// read wait, so each one also yields to the event loop.
class MeteredStream final : public Stream {
 public:
  MeteredStream(Loop& loop, Stream& inner) : loop_(loop), inner_(inner) {}
  void start_request() { remaining_bytes_ = WebServer::kMaxAnonymousRequestBytes; }
  void lift_limit() { remaining_bytes_.reset(); }
  bool is_limited() const { return remaining_bytes_.has_value(); }

  Task<Result<size_t>> read(std::span<char> buffer) override {
    if (is_limited()) co_await loop_.yield();
    CO_TRY(const size_t size, co_await inner_.read(buffer));
    if (!remaining_bytes_) co_return size;
    if (size > *remaining_bytes_) co_return fail(Code::kTooLarge, "the request is too large");
    *remaining_bytes_ -= size;
    co_return size;
  }
  Task<Result<>> write(std::string_view data) override { return inner_.write(data); }
  void close_write() override { inner_.close_write(); }
  Task<void> wait_for_hangup() override { return inner_.wait_for_hangup(); }
  void close() override { inner_.close(); }

 private:
  Loop& loop_;
  Stream& inner_;
  std::optional<size_t> remaining_bytes_ = 0;
};

}  // namespace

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

void WebServer::start_deadline(Connection& connection) {
  cancel_deadline(connection);
  connection.deadline = loop_.call_after(kDeadline, [&connection] { connection.stream->close(); });
}

void WebServer::cancel_deadline(Connection& connection) {
  if (connection.deadline) loop_.cancel(*std::exchange(connection.deadline, std::nullopt));
}

Task<void> WebServer::serve(Fd fd, std::string address) {
  TlsStream stream(loop_, std::move(fd), tls_, TlsStream::Side::kWebServer);
  const auto position = connections_.insert(connections_.end(), {&stream, login::client_network(address)});
  Connection& connection = *position;
  evict_anonymous(connection.network);

  MeteredStream metered(loop_, stream);
  const std::function<void()> on_authenticated = [&] {
    metered.lift_limit();
    connection.is_anonymous = false;
    cancel_deadline(connection);
  };
  const std::function<Task<void>(HttpExchange&)> handler = [&](HttpExchange& http) -> Task<void> {
    co_await loop_.yield();  // One read may have brought many requests.
    co_await handler_(http, on_authenticated);
  };
  const std::function<void(bool)> set_idle = [&](bool is_idle) {
    start_deadline(connection);
    if (!is_idle) return;
    connection.is_anonymous = metered.is_limited();
    metered.start_request();
  };
  if (co_await stream.handshake(HttpServer::kHandshakeTimeout)) {
    // As on the API's other ports, a stream waits without a limit for a user who does not read.
    stream.set_write_timeout(std::nullopt);
    co_await serve_http(metered, std::move(address), handler, &loop_, set_idle);
    stream.close_write();
  }
  cancel_deadline(connection);
  connections_.erase(position);
}

}  // namespace panal::web
