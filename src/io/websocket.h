// WebSocket (RFC 6455), as much as terminals need: binary frames carry bytes, text frames what is said about
// them. The connection was taken over from HTTP before.
#pragma once
#include <functional>
#include <string>

#include "io/stream.h"

namespace panal {

/// Sec-WebSocket-Accept for a client's Sec-WebSocket-Key.
std::string websocket_accept(const std::string& key);
/// Whether this is a handshake.
bool is_websocket_handshake(const HttpRequest& request);
/// Answers it: the bare connection, whose frames are WebSocketStream's. kInvalid where it is none.
Task<Result<Stream*>> accept_websocket(HttpExchange& http);
std::string websocket_frame(int opcode, std::string_view payload);

/// Takes apart what a client sends. A frame may carry 1 MiB at most; a client must mask.
class WebSocketParser {
 public:
  enum class Kind { kData, kText, kPing, kPong, kClose };
  struct Message {
    Kind kind;
    std::string payload;
  };
  void feed(std::string_view bytes) { buffer_ += bytes; }
  /// nullopt: more bytes are needed.
  Result<std::optional<Message>> next();

 private:
  std::string buffer_;
};

/// The payloads as a plain stream; pings are answered, a close is the end.
class WebSocketStream final : public Stream {
 public:
  /// `on_text` gets what comes in text frames, which are no part of the stream then.
  explicit WebSocketStream(Stream& inner, std::function<void(std::string_view)> on_text = {})
      : inner_(inner), on_text_(std::move(on_text)) {}
  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override { inner_.close_write(); }
  Task<void> wait_for_hangup() override { return inner_.wait_for_hangup(); }
  void close() override { inner_.close(); }
  /// Says goodbye, once.
  Task<void> send_close();

 private:
  Stream& inner_;
  std::function<void(std::string_view)> on_text_;
  WebSocketParser parser_;
  std::string unread_;
  bool eof_ = false, close_sent_ = false;
};

}  // namespace panal
