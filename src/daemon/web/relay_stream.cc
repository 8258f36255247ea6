#include "daemon/web/relay_stream.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json.h"
#include "base/text.h"
#include "io/websocket.h"
#include "web/request_guard.h"

namespace panal::web {

static constexpr size_t kMaxBufferedResponseBytes = 128 << 10;

static std::unexpected<Error> invalid_response() {
  return fail(Code::kUnavailable, "the node has sent an invalid response");
}

RelayStream::RelayStream(Loop& loop, HttpExchange& http)
    : loop_(loop), http_(http), has_request_ended_(!http.request().has_body) {
  if (has_request_ended_) watch_client();
}

// Watching consumes input, which belongs to the node after an upgrade.
void RelayStream::watch_client() {
  if (!http_.has_started() && !http_.request().headers.contains("upgrade"))
    http_.on_close([this] { close(); });
}

void RelayStream::close() {
  is_closed_ = true;
  changed_.notify(loop_);
  if (upgraded_ || is_reading_request_) http_.abort();
}

Task<void> RelayStream::wait_for_hangup() {
  (void)co_await changed_.wait_until(loop_, [this] { return is_closed_ || upgraded_; });
  if (!is_closed_) co_await upgraded_->wait_for_hangup();
}

// ---- To the node

// The node has received the request's header, so the body keeps the framing that it announces.
Task<Result<std::string>> RelayStream::read_request_body() {
  is_reading_request_ = true;
  auto chunk = co_await http_.read_body();
  is_reading_request_ = false;
  if (!chunk) co_return chunk;
  has_request_ended_ = chunk->empty();
  if (has_request_ended_) watch_client();
  if (!http_.request().headers.contains("transfer-encoding")) co_return chunk;
  co_return fmt::format("{:x}\r\n{}\r\n", chunk->size(), *chunk);
}

Task<Result<size_t>> RelayStream::read(std::span<char> buffer) {
  if (request_bytes_.empty() && !has_request_ended_ && !is_closed_) {
    CO_TRY(request_bytes_, co_await read_request_body());
  }
  if (request_bytes_.empty()) {
    (void)co_await changed_.wait_until(loop_, [this] { return is_closed_ || upgraded_; });
    if (is_closed_) co_return 0;
    co_return co_await upgraded_->read(buffer);
  }
  const size_t size = std::min(buffer.size(), request_bytes_.size());
  std::copy_n(request_bytes_.data(), size, buffer.data());
  request_bytes_.erase(0, size);
  co_return size;
}

// ---- From the node

std::string RelayStream::response_header(std::string_view name) {
  for (const auto& [field, value] : parser_.head().fields)
    if (field == name) return value;
  return "";
}

Task<Result<>> RelayStream::switch_protocols() {
  const HttpRequest& request = http_.request();
  if (!request.headers.contains("upgrade") || is_reading_request_) co_return invalid_response();
  if (is_websocket(request)) {
    CO_TRY(upgraded_, co_await accept_websocket(http_));
  } else {
    CO_TRY(upgraded_, co_await http_.hijack(response_header("content-type")));
  }
  has_response_ended_ = true;
  changed_.notify(loop_);
  if (unparsed_.empty()) co_return Result<>{};
  co_return co_await upgraded_->write(unparsed_);
}

// Other headers, such as Location or Set-Cookie, would act on the web UI's origin.
Task<Result<>> RelayStream::start_response() {
  const int status = parser_.head().status;
  if (status == 101) co_return co_await switch_protocols();
  if (status < 200 || status > 599) co_return invalid_response();
  for (const char* name : {"Content-Disposition", "X-Docker-Container-Path-Stat"})
    if (std::string value = response_header(lower(name)); !value.empty())
      http_.add_header(name, std::move(value));
  if (http_.request().method == "HEAD") {
    has_response_ended_ = true;
    co_await http_.reply(status, "", response_header("content-type"));
    co_return Result<>{};
  }
  // An error is sent whole, so that a WebSocket can put its message into the close frame.
  is_streaming_ = status < 400 && !parser_.done();
  if (!is_streaming_) co_return Result<>{};
  co_return co_await http_.begin_chunked(status, response_header("content-type"));
}

Task<Result<>> RelayStream::send_response() {
  if (is_streaming_) {
    const std::string chunk = std::exchange(response_body_, {});
    CO_TRYV(co_await http_.write(chunk));
  }
  if (!parser_.done() || std::exchange(has_response_ended_, true)) co_return Result<>{};
  if (is_streaming_) co_return co_await http_.end_chunked();
  co_await http_.reply(parser_.head().status, std::move(response_body_), response_header("content-type"));
  co_return Result<>{};
}

Task<Result<>> RelayStream::write(std::string_view data) {
  if (upgraded_) co_return co_await upgraded_->write(data);
  if (has_response_ended_) co_return Result<>{};
  if (unparsed_.size() + response_body_.size() > kMaxBufferedResponseBytes) co_return invalid_response();
  unparsed_ += data;
  const bool had_header = parser_.header_done();
  const std::function<void(std::string_view)> on_body = [this](std::string_view part) {
    response_body_ += part;
  };
  CO_TRY(const size_t consumed, parser_.feed(unparsed_, on_body));
  unparsed_.erase(0, consumed);
  if (!parser_.header_done()) co_return Result<>{};
  if (!had_header) CO_TRYV(co_await start_response());
  co_return co_await send_response();
}

void RelayStream::close_write() {
  if (upgraded_) upgraded_->close_write();
}

Task<void> RelayStream::finish() {
  if (has_response_ended_) co_return;
  // A response without a length ends with the node's connection.
  if (is_streaming_ && parser_.finish() && co_await send_response() && has_response_ended_) co_return;
  if (is_streaming_) co_return http_.abort();
  const Error error = invalid_response().error();
  co_await http_.reply(http_status(error.code), dump(JsonObject{{"message", error.message}}) + "\n");
}

}  // namespace panal::web
