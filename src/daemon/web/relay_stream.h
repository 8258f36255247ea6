// Stands in for a browser's connection while a manager relays a request to another node. That node may be a
// compromised worker. On the real connection, it could answer for the web UI's origin, and read the next
// request with its token or password. Through this stream, it receives only the body of its own request, and
// its response is parsed and rebuilt.
#pragma once
#include "io/loop.h"
#include "io/stream.h"
#include "sys/http/parser.h"

namespace panal::web {

class RelayStream final : public Stream {
 public:
  // Must outlive the handler of `http`.
  RelayStream(Loop& loop, HttpExchange& http);

  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override;
  Task<void> wait_for_hangup() override;
  void close() override;

  bool has_response_ended() const { return has_response_ended_; }
  // Completes the response, or cuts the connection if the node has not. Await it after the handler.
  Task<void> finish();

 private:
  void watch_client();
  Task<Result<std::string>> read_request_body();
  Task<Result<>> start_response();
  Task<Result<>> switch_protocols();
  Task<Result<>> send_response();
  std::string response_header(std::string_view name);

  Loop& loop_;
  HttpExchange& http_;
  std::string request_bytes_;  // not yet read
  bool has_request_ended_, is_reading_request_ = false;

  HttpParser parser_{HttpParser::Kind::kResponse};
  std::string unparsed_, response_body_;
  bool is_streaming_ = false, has_response_ended_ = false;
  Stream* upgraded_ = nullptr;

  bool is_closed_ = false;
  Event changed_;
};

}  // namespace panal::web
