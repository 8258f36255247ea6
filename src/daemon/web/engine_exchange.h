// Presents a browser's request below /engine as one to the API. It lacks the prefix, and the token, which
// must not reach another node.
#pragma once
#include "daemon/web/relay_stream.h"

namespace panal::web {

class EngineExchange final : public HttpExchange {
 public:
  EngineExchange(Loop& loop, HttpExchange& inner);
  // Await it after the handler.
  Task<void> finish();

  const HttpRequest& request() const override { return request_; }
  Task<Result<std::string>> read_body() override { return inner_.read_body(); }
  Task<Result<std::string>> body(size_t limit_bytes) override { return inner_.body(limit_bytes); }
  Task<void> reply(int status, std::string body, std::string content_type) override;
  void add_header(std::string name, std::string value) override {
    inner_.add_header(std::move(name), std::move(value));
  }
  Task<Result<>> begin_chunked(int status, std::string content_type) override {
    return inner_.begin_chunked(status, std::move(content_type));
  }
  Task<Result<>> write(std::string_view data) override { return inner_.write(data); }
  Task<Result<>> end_chunked() override { return inner_.end_chunked(); }
  Task<Result<Stream*>> hijack(std::string content_type) override {
    return inner_.hijack(std::move(content_type));
  }
  Task<Result<Stream*>> upgrade(std::string protocol) override { return inner_.upgrade(std::move(protocol)); }
  Stream* take_connection() override { return &relay_.emplace(loop_, *this); }
  bool has_started() const override { return inner_.has_started(); }
  void on_close(std::function<void()> fn) override { inner_.on_close(std::move(fn)); }
  bool is_closed() const override { return inner_.is_closed(); }
  void abort() override { inner_.abort(); }

 private:
  Loop& loop_;
  HttpExchange& inner_;
  HttpRequest request_;
  std::optional<RelayStream> relay_;
};

}  // namespace panal::web
