#include "web/websocket_exchange.h"

#include "base/json.h"
#include "web/request_guard.h"

namespace panal::web {

static constexpr int kCloseOpcode = 8;
static constexpr Duration kCloseHandshakeTimeout = 2s;
static constexpr size_t kMaxCloseReasonBytes = 123;  // RFC 6455, section 5.5

bool wants_websocket_response(const HttpRequest& request) {
  return is_websocket(request) && !request.path.ends_with("/ws") && !request.path.ends_with("/terminal");
}

Task<Result<>> WebSocketExchange::open() {
  CO_TRY(transport_, co_await accept_websocket(inner_));
  socket_ = std::make_unique<WebSocketStream>(*transport_);
  co_return Result<>{};
}

// Discards the browser's messages. When the browser closes the socket, the response is cancelled.
Task<void> WebSocketExchange::discard_input(Stream& input) {
  std::string chunk(4096, '\0');
  for (;;) {
    const auto n = co_await input.read(chunk);
    if (!n || *n == 0) break;
  }
  closed_ = true;
  hangup_.notify(loop_);
  if (on_close_) on_close_();
}

Task<void> WebSocketExchange::close() {
  on_close_ = nullptr;
  if (!socket_) co_return;
  (void)co_await end_chunked();  // A write fails only if the browser has disconnected.
  // Wait for the browser to close its side, which ends discard_input(), but not beyond the timeout.
  transport_->close_write();
  const TimerId timeout = loop_.call_after(kCloseHandshakeTimeout, [this] { transport_->close(); });
  co_await scope_.join();
  loop_.cancel(timeout);
  transport_->close();
}

Task<Result<std::string>> WebSocketExchange::read_body() { co_return std::string(); }
Task<Result<std::string>> WebSocketExchange::body(size_t) { co_return std::string(); }

void WebSocketExchange::add_header(std::string name, std::string value) {
  inner_.add_header(std::move(name), std::move(value));
}

// Encodes an error response as a close frame. The codes from 4000 on are reserved for applications.
static std::string close_frame(int status, const std::string& body) {
  const auto json = parse_json(body);
  const Json* message = json && json->is_object() ? json->get_object().if_contains("message") : nullptr;
  std::string reason = to_utf8(message ? str(*message) : "").substr(0, kMaxCloseReasonBytes);
  while (to_utf8(reason) != reason) reason.pop_back();  // Do not split a UTF-8 sequence.
  const int code = 4000 + status;
  const std::string number = {static_cast<char>(code >> 8), static_cast<char>(code & 0xff)};
  return websocket_frame(kCloseOpcode, number + reason);
}

Task<void> WebSocketExchange::reply(int status, std::string body, std::string) {
  if (has_started()) co_return;
  // If the WebSocket handshake fails, the client gets a plain HTTP error.
  if (!co_await open()) co_return co_await inner_.reply(400, "");
  // A client that is refused may be anyone, so its frames are not even buffered.
  scope_.spawn(discard_input(status < 400 ? *socket_ : *transport_));
  // These are the last writes, and they fail only if the browser has disconnected.
  if (status < 400) {
    (void)co_await write(body);
    (void)co_await end_chunked();
    co_return;
  }
  ended_ = true;
  (void)co_await transport_->write(close_frame(status, body));
}

Task<Result<>> WebSocketExchange::begin_chunked(int, std::string) {
  CO_TRYV(co_await open());
  scope_.spawn(discard_input(*socket_));
  co_return Result<>{};
}

Task<Result<>> WebSocketExchange::write(std::string_view data) {
  if (data.empty()) co_return Result<>{};
  if (closed_ || !socket_) co_return fail(Code::kCancelled, "the client disconnected");
  co_return co_await socket_->write(data);
}

Task<Result<>> WebSocketExchange::end_chunked() {
  if (!std::exchange(ended_, true) && !closed_ && socket_) co_await socket_->send_close();
  co_return Result<>{};
}

Task<Result<size_t>> WebSocketExchange::ResponseStream::read(std::span<char>) { co_return size_t{0}; }

Task<void> WebSocketExchange::ResponseStream::wait_for_hangup() {
  while (!exchange_.closed_) co_await exchange_.hangup_.wait(exchange_.loop_);
}

Task<Result<Stream*>> WebSocketExchange::hijack(std::string content_type) {
  CO_TRYV(co_await begin_chunked(200, std::move(content_type)));
  co_return &response_;
}

Task<Result<Stream*>> WebSocketExchange::upgrade(std::string) {
  co_return fail(Code::kUnsupported, "a response that is sent over a WebSocket cannot be upgraded");
}

}  // namespace panal::web
