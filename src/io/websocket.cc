#include "io/websocket.h"

#include <algorithm>
#include <array>
#include <boost/uuid/detail/sha1.hpp>

#include "base/text.h"

namespace panal {

static constexpr size_t kMaxPayload = 1 << 20;
static constexpr int kText = 1;
static constexpr int kBinary = 2;
static constexpr int kClose = 8;
static constexpr int kPing = 9;
static constexpr int kPong = 10;

std::string websocket_accept(const std::string& key) {
  // RFC 6455, section 1.3, defines this GUID.
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  boost::uuids::detail::sha1 hash;
  hash.process_bytes(text.data(), text.size());
  boost::uuids::detail::sha1::digest_type digest_words;
  hash.get_digest(digest_words);
  std::string digest;
  for (const auto word : digest_words)
    for (int shift = 24; shift >= 0; shift -= 8) digest += static_cast<char>(word >> shift);
  return base64_encode(digest);
}

bool is_websocket_handshake(const HttpRequest& request) {
  const std::string key = request.header("sec-websocket-key");
  return lower(request.header("upgrade")) == "websocket" && !key.empty() && key.size() <= 128;
}

Task<Result<Stream*>> accept_websocket(HttpExchange& http) {
  if (!is_websocket_handshake(http.request())) co_return fail(Code::kInvalid, "not a websocket handshake");
  http.add_header("Sec-WebSocket-Accept", websocket_accept(http.request().header("sec-websocket-key")));
  co_return co_await http.upgrade("websocket");
}

// Encodes an unmasked, final (0x80) frame. A size above 125 is written as the marker 126 or 127, followed by
// the size in 2 or 8 big-endian bytes.
std::string websocket_frame(int opcode, std::string_view payload) {
  std::string out(1, static_cast<char>(0x80 | opcode));
  const size_t size = payload.size();
  const int bytes = size < 126 ? 0 : size < 65536 ? 2 : 8;
  out += static_cast<char>(bytes == 0 ? size : bytes == 2 ? 126 : 127);
  for (int i = bytes - 1; i >= 0; --i) out += static_cast<char>(static_cast<uint64_t>(size) >> (8 * i));
  return out.append(payload);
}

Result<std::optional<WebSocketParser::Message>> WebSocketParser::next() {
  for (;;) {
    TRY(auto frame, next_frame());
    // Only text is reassembled. A continuation frame is parsed as kData, so it counts as text while a text
    // message is incomplete. Control frames may come between the fragments, and are returned at once.
    if (!frame || (frame->kind != Kind::kText && !(frame->kind == Kind::kData && partial_text_)))
      return frame;
    frame->kind = Kind::kText;
    frame->payload = std::exchange(partial_text_, std::nullopt).value_or("") + frame->payload;
    if (frame->payload.size() > kMaxPayload)
      return fail(Code::kTooLarge, "websocket: the message exceeds the limit of 1 MiB");
    if (frame->is_final) return frame;
    partial_text_ = std::move(frame->payload);
  }
}

Result<std::optional<WebSocketParser::Message>> WebSocketParser::next_frame() {
  const auto byte = [this](size_t at) { return static_cast<unsigned char>(buffer_[at]); };
  if (buffer_.size() < 2) return std::nullopt;
  // Byte 0 holds the FIN bit, three extension bits (0x70) and the opcode. Byte 1 holds the mask bit (0x80)
  // and the size, where 126 and 127 mean that it follows in 2 or 8 bytes. The 4-byte masking key comes last.
  const int opcode = byte(0) & 15;
  if (byte(0) & 0x70 || !(byte(1) & 0x80))
    return fail(Code::kInvalid, "websocket: the frame is unmasked or uses an unsupported extension");
  uint64_t size = byte(1) & 0x7f;
  const size_t extra = size < 126 ? 0 : size == 126 ? 2 : 8;
  const size_t header_size = 2 + extra + 4;
  if (buffer_.size() < header_size) return std::nullopt;
  if (extra) size = 0;
  for (size_t i = 0; i < extra; ++i) size = size << 8 | byte(2 + i);
  if (size > kMaxPayload) return fail(Code::kTooLarge, "websocket: the frame exceeds the limit of 1 MiB");
  if (buffer_.size() < header_size + size) return std::nullopt;
  Message message{Kind::kData, buffer_.substr(header_size, size), (byte(0) & 0x80) != 0};
  for (size_t i = 0; i < message.payload.size(); ++i)
    message.payload[i] = static_cast<char>(message.payload[i] ^ buffer_[header_size - 4 + i % 4]);
  buffer_.erase(0, header_size + size);
  // Binary frames and continuation frames (opcode 0) remain kData.
  if (opcode == kClose)
    message.kind = Kind::kClose;
  else if (opcode == kPing)
    message.kind = Kind::kPing;
  else if (opcode == kPong)
    message.kind = Kind::kPong;
  else if (opcode == kText)
    message.kind = Kind::kText;
  else if (opcode > 2)
    return fail(Code::kInvalid, "websocket: unknown frame type");
  return message;
}

Task<Result<size_t>> WebSocketStream::read(std::span<char> buffer) {
  while (unread_.empty() && !eof_) {
    CO_TRY(auto message, parser_.next());
    if (!message) {
      std::array<char, 16384> chunk;
      CO_TRY(const size_t n, co_await inner_.read(chunk));
      if (n == 0) eof_ = true;
      parser_.feed({chunk.data(), n});
    } else if (message->kind == WebSocketParser::Kind::kText && on_text_) {
      on_text_(message->payload);
    } else if (message->kind == WebSocketParser::Kind::kData ||
               message->kind == WebSocketParser::Kind::kText) {
      unread_ = std::move(message->payload);
    } else if (message->kind == WebSocketParser::Kind::kPing) {
      CO_TRYV(co_await inner_.write(websocket_frame(kPong, message->payload)));
    } else if (message->kind == WebSocketParser::Kind::kClose) {
      eof_ = true;  // This closes both directions (RFC 6455, 5.5.1).
      co_await send_close();
      inner_.close();
    }
  }
  const size_t n = std::min(buffer.size(), unread_.size());
  std::copy_n(unread_.data(), n, buffer.data());
  unread_.erase(0, n);
  co_return n;
}

Task<Result<>> WebSocketStream::write(std::string_view data) {
  co_return co_await inner_.write(websocket_frame(kBinary, data));
}

Task<void> WebSocketStream::send_close() {
  if (std::exchange(close_sent_, true)) co_return;
  // The client may have disconnected already. 0x03e8 is the status for a normal closure.
  (void)co_await inner_.write(websocket_frame(kClose, std::string_view("\x03\xe8", 2)));
}

}  // namespace panal
