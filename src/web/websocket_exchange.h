// Sends a streaming HTTP response over a WebSocket, because browsers allow only a few HTTP connections per
// server and count WebSockets separately. Each binary frame is a chunk of the body. An error closes the
// socket with the code 4000 + status and the message as the reason.
#pragma once
#include <memory>

#include "io/event.h"
#include "io/loop.h"
#include "io/stream.h"
#include "io/websocket.h"

namespace panal::web {

// Whether the client wants an ordinary response wrapped in a WebSocket. Attach and terminal endpoints
// implement the protocol themselves.
bool wants_websocket_response(const HttpRequest& request);

class WebSocketExchange final : public HttpExchange {
 public:
  WebSocketExchange(Loop& loop, HttpExchange& inner) : loop_(loop), inner_(inner) {}
  // Ends the response and closes the WebSocket, if one was opened. The caller must await this after the
  // response is complete.
  Task<void> close();

  const HttpRequest& request() const override { return inner_.request(); }
  Task<Result<std::string>> read_body() override;
  Task<Result<std::string>> body(size_t limit_bytes) override;
  Task<void> reply(int status, std::string body, std::string content_type) override;
  void add_header(std::string name, std::string value) override;
  Task<Result<>> begin_chunked(int status, std::string content_type) override;
  Task<Result<>> write(std::string_view data) override;
  Task<Result<>> end_chunked() override;
  // The stream only carries the response, and has no input.
  Task<Result<Stream*>> hijack(std::string content_type) override;
  Task<Result<Stream*>> upgrade(std::string protocol) override;
  Stream* take_connection() override { return inner_.take_connection(); }
  bool has_started() const override { return inner_.has_started(); }
  void on_close(std::function<void()> fn) override { on_close_ = std::move(fn); }
  bool is_closed() const override { return closed_; }
  void abort() override { inner_.abort(); }

 private:
  class ResponseStream final : public Stream {
   public:
    explicit ResponseStream(WebSocketExchange& exchange) : exchange_(exchange) {}
    Task<Result<size_t>> read(std::span<char> buffer) override;
    Task<Result<>> write(std::string_view data) override { return exchange_.write(data); }
    void close_write() override {}
    Task<void> wait_for_hangup() override;
    void close() override { exchange_.transport_->close(); }

   private:
    WebSocketExchange& exchange_;
  };

  Task<Result<>> open();
  Task<void> discard_input(Stream& input);

  Loop& loop_;
  HttpExchange& inner_;
  Stream* transport_ = nullptr;
  std::unique_ptr<WebSocketStream> socket_;
  std::function<void()> on_close_;
  bool closed_ = false, ended_ = false;
  Event hangup_;
  ResponseStream response_{*this};
  Scope scope_;
};

}  // namespace panal::web
