#include "cli/ui/websocket_exchange.h"

#include "base/json.h"
#include "cli/ui/request_guard.h"

namespace panal::cli {

static constexpr int kClose = 8;
static constexpr Duration kParting = 2s;       // in which a browser says goodbye, too
static constexpr size_t kLongestReason = 123;  // RFC 6455, 5.5

bool wants_socket_of_answer(const HttpRequest& r) {
  return is_websocket(r) && !r.path.ends_with("/ws") && !r.path.ends_with("/terminal");
}

Task<Result<>> SocketExchange::open() {
  CO_TRY(bare_, co_await accept_websocket(inner_));
  socket_ = std::make_unique<WebSocketStream>(*bare_);
  scope_.spawn(listen());
  co_return Result<>{};
}

// What the page sends is dropped; its end ends the answer.
Task<void> SocketExchange::listen() {
  std::string chunk(4096, '\0');
  for (;;) {
    const auto n = co_await socket_->read(chunk);
    if (!n || *n == 0) break;
  }
  closed_ = true;
  if (on_close_) on_close_();
}

Task<void> SocketExchange::leave() {
  on_close_ = nullptr;
  if (!socket_) co_return;
  (void)co_await end();  // A write fails only when the browser has gone.
  bare_->close_write();
  const TimerId patience = loop_.call_after(kParting, [this] { bare_->close(); });
  co_await scope_.join();
  loop_.cancel(patience);
  bare_->close();
}

Task<Result<std::string>> SocketExchange::read_body() { co_return std::string(); }
Task<Result<std::string>> SocketExchange::body(size_t) { co_return std::string(); }

void SocketExchange::add_header(std::string name, std::string value) {
  inner_.add_header(std::move(name), std::move(value));
}

static std::string closing_frame(int status, const std::string& body) {
  const auto json = parse_json(body);
  const Json* message = json && json->is_object() ? json->get_object().if_contains("message") : nullptr;
  std::string reason = to_utf8(message ? str(*message) : "").substr(0, kLongestReason);
  while (to_utf8(reason) != reason) reason.pop_back();  // no half character at its end
  const int code = 4000 + status;
  const std::string number = {static_cast<char>(code >> 8), static_cast<char>(code & 0xff)};
  return websocket_frame(kClose, number + reason);
}

Task<void> SocketExchange::reply(int status, std::string body, std::string) {
  if (!co_await open()) co_return co_await inner_.reply(400, "");
  // These are the last writes, and they fail only when the browser has gone.
  if (status < 400) {
    (void)co_await write(body);
    (void)co_await end();
    co_return;
  }
  ended_ = true;
  (void)co_await bare_->write(closing_frame(status, body));
}

Task<Result<>> SocketExchange::begin(int, std::string) { return open(); }

Task<Result<>> SocketExchange::write(std::string_view data) {
  if (data.empty()) co_return Result<>{};
  if (closed_) co_return fail(Code::kCancelled, "the client disconnected");
  co_return co_await socket_->write(data);
}

Task<Result<>> SocketExchange::end() {
  if (!std::exchange(ended_, true) && !closed_) co_await socket_->finish();
  co_return Result<>{};
}

Task<Result<panal::Stream*>> SocketExchange::hijack(std::string) {
  co_return fail(Code::kUnsupported, "a response that is sent over a WebSocket cannot be upgraded");
}
Task<Result<panal::Stream*>> SocketExchange::upgrade(std::string) {
  co_return fail(Code::kUnsupported, "a response that is sent over a WebSocket cannot be upgraded");
}

}  // namespace panal::cli
