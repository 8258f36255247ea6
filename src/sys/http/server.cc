#include "sys/http/server.h"

#include <array>

#include "base/log.h"
#include "base/text.h"
#include "model/api_version.h"
#include "sys/http/parser.h"

namespace panal {

static const char* reason_of(int status) {
  switch (status) {
    case 101:
      // This is Docker's reason phrase for a hijacked connection.
      return "UPGRADED";
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 204:
      return "No Content";
    case 304:
      return "Not Modified";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 413:
      return "Request Entity Too Large";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    default:
      return "";  // HTTP allows an empty reason phrase.
  }
}

bool parse_target(std::string_view target, HttpRequest& out) {
  const size_t mark = target.find('?');
  std::string_view path = target.substr(0, mark);
  // A target in absolute form has a scheme and a host before the path.
  if (path.starts_with("http://")) {
    const size_t slash = path.find('/', 7);
    path = slash == std::string_view::npos ? "/" : path.substr(slash);
  }
  if (!path.starts_with('/')) return false;
  // A prefix such as "/v1.51" is the API version. The digit distinguishes it from a path such as "/volumes".
  if (path.starts_with("/v") && path.size() > 2 && path[2] >= '0' && path[2] <= '9') {
    const size_t slash = path.find('/', 2);
    out.api_version = std::string(path.substr(2, slash == std::string_view::npos ? slash : slash - 2));
    path = slash == std::string_view::npos ? "/" : path.substr(slash);
  }
  out.path = url_decode(path);
  if (out.path.find('\0') != std::string::npos) return false;
  if (mark != std::string_view::npos)
    for (const auto& pair : split(target.substr(mark + 1), '&')) {
      if (pair.empty()) continue;
      if (out.query.size() >= 1024) return false;
      const size_t equals = pair.find('=');
      // The second argument makes url_decode() read "+" as a space.
      out.query.emplace(
          url_decode(std::string_view(pair).substr(0, equals), true),
          equals == std::string::npos ? "" : url_decode(std::string_view(pair).substr(equals + 1), true));
    }
  return true;
}

namespace {

// A hijacked connection. It first returns the bytes that were read beyond the request header.
class HijackedStream final : public Stream {
 public:
  // `wrote` is set to true at the first write.
  HijackedStream(Stream& inner, std::string buffered, bool* wrote = nullptr)
      : inner_(inner), buffered_(std::move(buffered)), wrote_(wrote) {}
  Task<Result<size_t>> read(std::span<char> buffer) override {
    if (buffered_.empty()) co_return co_await inner_.read(buffer);
    const size_t n = std::min(buffer.size(), buffered_.size());
    std::copy_n(buffered_.data(), n, buffer.data());
    buffered_.erase(0, n);
    co_return n;
  }
  Task<Result<>> write(std::string_view data) override {
    if (wrote_) *wrote_ = true;
    return inner_.write(data);
  }
  void close_write() override { inner_.close_write(); }
  Task<void> wait_for_hangup() override { return inner_.wait_for_hangup(); }
  void close() override { inner_.close(); }

 private:
  Stream& inner_;
  std::string buffered_;
  bool* const wrote_;
};

// One request and its response on a connection. `buffer` holds the connection's unparsed input.
class Exchange final : public HttpExchange {
 public:
  Exchange(Stream& stream, std::string& buffer, HttpParser& parser)
      : stream_(stream), buffer_(buffer), parser_(parser) {}

  HttpRequest request_;
  std::string body_;  // Decoded body bytes that the handler has not read yet.
  bool started_ = false, chunked_ = false, ended_ = false, hijacked_ = false, broken_ = false,
       closed_ = false;

  const HttpRequest& request() const override { return request_; }
  bool has_started() const override { return started_; }
  bool is_closed() const override { return closed_ || broken_; }

  // Parses buffered input and reads more until body bytes are available. Returns false at the end of the
  // body.
  Task<Result<bool>> fill_body() {
    const auto on_body =
        std::function<void(std::string_view)>([this](std::string_view data) { body_ += data; });
    while (!parser_.done() && body_.empty()) {
      if (!buffer_.empty()) {
        CO_TRY(const size_t consumed, parser_.feed(buffer_, on_body));
        buffer_.erase(0, consumed);
        if (consumed > 0 || parser_.done() || !body_.empty()) continue;
      }
      CO_TRY(std::string_view input, co_await receive());
      // Large uploads are parsed where they were received, which saves a copy.
      if (buffer_.empty()) {
        body_.reserve(input.size());
        CO_TRY(const size_t consumed, parser_.feed(input, on_body));
        input.remove_prefix(consumed);
      }
      buffer_ += input;
      // The parser is not consuming the input, so the buffer must not grow further.
      if (buffer_.size() > 1 << 20) co_return fail(Code::kInvalid, "malformed chunk");
    }
    if (parser_.done()) received_.reset();
    co_return !body_.empty();
  }

  Task<Result<std::string>> read_body() override {
    CO_TRY(const bool more, co_await fill_body());
    co_return more ? std::exchange(body_, {}) : std::string();
  }

  Task<Result<std::string>> body(size_t limit_bytes) override {
    std::string all;
    for (;;) {
      CO_TRY(std::string chunk, co_await read_body());
      if (chunk.empty()) co_return all;
      if (all.size() + chunk.size() > limit_bytes)
        co_return fail(Code::kTooLarge, "http: request body too large");
      all += chunk;
    }
  }

  void add_header(std::string name, std::string value) override {
    extra_headers_ += name + ": " + value + "\r\n";
  }

  // Returns the status line and the headers that all responses have, without the empty line that ends them.
  std::string response_head(int status) {
    std::string out = "HTTP/1.1 " + std::to_string(status) + " " + reason_of(status) +
                      "\r\nApi-Version: " + kMaxApiVersion + "\r\nOstype: linux\r\nServer: Docker/" +
                      kDockerRelease + " (linux)\r\n" + extra_headers_;
    if (!extra_headers_.contains("Docker-Experimental:")) out += "Docker-Experimental: false\r\n";
    return out;
  }

  Task<void> reply(int status, std::string body, std::string content_type) override {
    if (started_) co_return;
    started_ = ended_ = true;
    std::string out = response_head(status);
    const bool has_no_body = status == 204 || status == 304;
    if (!has_no_body)
      out += "Content-Type: " + content_type + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n";
    if (closes_connection()) out += "Connection: close\r\n";
    out += "\r\n";
    if (!has_no_body && request_.method != "HEAD") out += body;
    auto sent = co_await stream_.write(out);
    if (!sent) broken_ = true;
  }

  Task<Result<>> begin_chunked(int status, std::string content_type) override {
    CHECK(!started_);
    started_ = chunked_ = true;
    const std::string head = response_head(status) + "Content-Type: " + content_type +
                             "\r\nTransfer-Encoding: chunked\r\n" +
                             (closes_connection() ? "Connection: close\r\n" : "") + "\r\n";
    auto sent = co_await stream_.write(head);
    if (!sent) broken_ = true;
    co_return sent;
  }

  Task<Result<>> write(std::string_view data) override {
    if (data.empty()) co_return Result<>{};
    if (is_closed()) co_return fail(Code::kCancelled, "the client disconnected");
    char size[24];
    std::snprintf(size, sizeof size, "%zx\r\n", data.size());
    std::string out = size;
    out.append(data).append("\r\n");
    auto sent = co_await stream_.write(out);
    if (!sent) broken_ = true;
    co_return sent;
  }

  Task<Result<>> end_chunked() override {
    if (ended_) co_return Result<>{};
    ended_ = true;
    auto sent = co_await stream_.write("0\r\n\r\n");
    if (!sent) broken_ = true;
    co_return sent;
  }

  Task<Result<Stream*>> upgrade(std::string protocol) override {
    return switch_protocol("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + protocol +
                           "\r\n" + extra_headers_ + "\r\n");
  }

  // As in Docker, a client that did not request an upgrade gets status 200, followed by the same raw stream.
  Task<Result<Stream*>> hijack(std::string content_type) override {
    std::string out;
    if (parser_.head().upgrade || request_.header("upgrade") == "tcp")
      out = "HTTP/1.1 101 UPGRADED\r\nContent-Type: " + content_type +
            "\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n";
    else
      out = "HTTP/1.1 200 OK\r\nContent-Type: " + content_type + "\r\n\r\n";
    return switch_protocol(std::move(out));
  }

  // Sends the response header `out`, and returns the connection as a raw stream.
  Task<Result<Stream*>> switch_protocol(std::string out) {
    CHECK(!started_);
    started_ = ended_ = hijacked_ = true;
    CO_TRYV(co_await stream_.write(out));
    hijacked_stream_ = std::make_unique<HijackedStream>(stream_, std::exchange(buffer_, {}));
    co_return hijacked_stream_.get();
  }

  // Returns the raw connection without responding. reply() still works until the first write to it.
  Stream* take_connection() override {
    CHECK(!started_);
    hijacked_ = true;
    hijacked_stream_ = std::make_unique<HijackedStream>(stream_, std::exchange(buffer_, {}), &started_);
    return hijacked_stream_.get();
  }

  // Calls `fn` when the client disconnects. Watching consumes input, so the connection cannot be reused.
  void on_close(std::function<void()> fn) override {
    CHECK(!started_);  // The header must announce that the connection will close.
    on_close_ = std::move(fn);
    if (!watching_) watch_.spawn(watch());
    watching_ = true;
  }

  void abort() override { stream_.close(); }

  // Closes the connection to stop watching it. Returns false if it was not being watched.
  Task<bool> end_watch() {
    if (!watching_) co_return false;
    on_close_ = nullptr;
    stream_.close_write();
    stream_.close();
    co_await watch_.join();
    co_return true;
  }

  bool expects_continue_ = false;

 private:
  using ReceiveBuffer = std::array<char, 64 << 10>;

  // Reads more of the body from the connection. The result is valid until the next call.
  Task<Result<std::string_view>> receive() {
    // A client that sent "Expect: 100-continue" waits for this response, unless it has already begun the
    // body.
    if (buffer_.empty() && std::exchange(expects_continue_, false))
      CO_TRYV(co_await stream_.write("HTTP/1.1 100 Continue\r\n\r\n"));
    if (!received_) received_ = std::make_unique_for_overwrite<ReceiveBuffer>();
    CO_TRY(const size_t size, co_await stream_.read(*received_));
    if (size == 0) co_return fail(Code::kInvalid, "unexpected EOF");
    co_return std::string_view(received_->data(), size);
  }

  bool closes_connection() const { return !parser_.head().keep_alive || watching_ || hijacked_; }
  // Reads from the connection to notice that the client has gone. Over 64 KiB of input also counts as that.
  Task<void> watch() {
    std::array<char, 4096> chunk;
    for (;;) {
      auto n = co_await stream_.read(chunk);
      if (!n || *n == 0) break;
      buffer_.append(chunk.data(), *n);
      if (buffer_.size() > 65536) break;
    }
    closed_ = true;
    if (on_close_) on_close_();
  }

  Stream& stream_;
  std::string& buffer_;
  HttpParser& parser_;
  std::unique_ptr<ReceiveBuffer> received_;  // Exists only while a body is being received.
  std::string extra_headers_;
  std::function<void()> on_close_;
  bool watching_ = false;
  Scope watch_;
  std::unique_ptr<HijackedStream> hijacked_stream_;
};

// Returns the API's JSON error object. Control characters are dropped from the message.
std::string error_body(std::string_view message) {
  std::string out = "{\"message\":\"";
  for (const char c : message) {
    if (c == '"' || c == '\\') out += '\\';
    if (static_cast<unsigned char>(c) >= 0x20) out += c;
  }
  return out + "\"}\n";
}

}  // namespace

static constexpr size_t kMaxDiscardBytes = 1 << 20;
static constexpr Duration kDiscardTimeout = 10s;

// Reads and discards the rest of the request body. Closing a socket with unread data would reset the
// connection, and a client that is still sending would lose the response. The limit is a timeout if there is
// a loop, and a size otherwise. Returns false if the body did not end within it.
static Task<bool> discard_body(Stream& stream, Exchange& exchange, HttpParser& parser, Loop* loop) {
  std::optional<TimerId> timer;
  if (loop && !parser.done()) timer = loop->call_after(kDiscardTimeout, [&stream] { stream.close(); });
  size_t discarded = std::exchange(exchange.body_, {}).size();
  bool ended = true;
  while (ended && !parser.done()) {
    auto more = co_await exchange.read_body();
    if (more && more->empty()) break;
    ended = more && ((discarded += more->size()) <= kMaxDiscardBytes || loop);
  }
  if (timer) loop->cancel(*timer);
  co_return ended;
}

// Returns `buffer` up to the end of the request header, or all of it if the header is incomplete. Only the
// header is parsed at first, so that a proxy can forward the body as it arrived.
static std::string_view request_head_of(std::string_view buffer) {
  static constexpr std::string_view kEnd = "\r\n\r\n";
  const size_t end = buffer.find(kEnd);
  return end == std::string_view::npos ? buffer : buffer.substr(0, end + kEnd.size());
}

// Every HTTP/2 connection starts with this (RFC 9113, 3.4). It is not a valid HTTP/1.1 request.
static constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// Each iteration reads a request header, calls the handler, and discards the rest of the body. Returning ends
// the connection.
Task<void> serve_http(Stream& stream, std::string remote,
                      const std::function<Task<void>(HttpExchange&)>& handler, Loop* loop,
                      const std::function<void(bool)>& set_idle, const ServeStream& http2, Peer certificate) {
  std::string buffer;
  for (;;) {
    HttpParser parser(HttpParser::Kind::kRequest);
    Exchange exchange(stream, buffer, parser);
    const auto on_body =
        std::function<void(std::string_view)>([&](std::string_view data) { exchange.body_ += data; });
    set_idle(true);
    while (!parser.header_done()) {
      if (http2 && buffer.starts_with(kHttp2Preface)) {
        set_idle(false);
        HijackedStream connection(stream, std::move(buffer));
        co_await http2(connection);
        co_return;
      }
      // A partial preface is kept from the HTTP/1.1 parser, which would reject it.
      const bool may_be_http2 = http2 && !buffer.empty() && kHttp2Preface.starts_with(buffer);
      if (!buffer.empty() && !may_be_http2) {
        auto consumed = parser.feed(request_head_of(buffer), on_body);
        if (!consumed) {
          co_await exchange.reply(400, error_body(consumed.error().message), "application/json");
          co_return;
        }
        buffer.erase(0, *consumed);
        if (parser.header_done()) break;
      }
      std::array<char, 16384> chunk;
      auto n = co_await stream.read(chunk);
      if (!n || *n == 0) co_return;
      buffer.append(chunk.data(), *n);
      // The request header is too large.
      if (buffer.size() > 128 * 1024) co_return;
    }
    set_idle(false);
    HttpHead& head = parser.head();
    exchange.request_.method = head.method;
    exchange.request_.remote = remote;
    exchange.request_.certificate_name = certificate.node_id;
    exchange.request_.certificate_organization = certificate.cluster;
    exchange.request_.has_body = head.has_body;
    for (auto& [name, value] : head.fields) exchange.request_.headers.emplace(name, value);
    exchange.expects_continue_ = lower(exchange.request_.header("expect")) == "100-continue";
    if (!parse_target(head.target, exchange.request_)) {
      co_await exchange.reply(400, error_body("malformed request target"), "application/json");
      co_return;
    }
    co_await handler(exchange);
    // If the handler watched for a disconnect with on_close(), this closes the connection.
    const bool watched = co_await exchange.end_watch();
    if (watched) co_return;
    if (!exchange.started_)
      co_await exchange.reply(500, error_body("internal error: the request handler sent no response"),
                              "application/json");
    // The connection is no longer HTTP, a write has failed, or the client has disconnected.
    if (exchange.hijacked_ || exchange.broken_ || exchange.closed_) co_return;
    // The client must see that the response was truncated.
    if (exchange.chunked_ && !exchange.ended_) co_return;
    exchange.expects_continue_ = false;  // A client that still waits for 100 Continue has its response.
    const bool is_complete = co_await discard_body(stream, exchange, parser, loop);
    if (!is_complete || !head.keep_alive) co_return;
  }
}

void HttpServer::listen(Fd listener, Origin origin, TlsContext tls) {
  listeners_.emplace_back(loop_, std::move(listener), origin, std::move(tls));
  scope_.spawn(accept_loop(listeners_.back()));
}

void HttpServer::replace_tls(const TlsContext& tls) {
  for (Listener& listener : listeners_) listener.tls = tls;
}

void HttpServer::stop_listening() {
  for (Listener& listener : listeners_) listener.fd.close();
}

void HttpServer::stop() {
  stop_listening();
  for (auto* list : {&connections_, &handshakes_})
    for (auto* c : *list) c->close();
}

Task<void> HttpServer::accept_loop(Listener& listener) {
  const size_t limit = listener.origin == Origin::kLocal ? kMaxConnections : kMaxRemoteConnections;
  std::string peer;
  // A connection over the limit is closed.
  while (Fd fd = co_await accept_fd(loop_, listener.fd, &peer))
    if (listener.open_connections < limit) scope_.spawn(serve_connection(listener, std::move(fd), peer));
}

Task<void> HttpServer::serve_connection(Listener& listener, Fd fd, std::string peer) {
  ++listener.open_connections;
  if (listener.tls) {
    co_await serve_tls_connection(listener, std::move(fd), std::move(peer));
  } else {
    FdStream stream(loop_, std::move(fd));
    co_await serve(stream, listener.origin, std::move(peer));
  }
  --listener.open_connections;
}

Task<void> HttpServer::serve_tls_connection(Listener& listener, Fd fd, std::string peer) {
  TlsStream stream(loop_, std::move(fd), listener.tls, TlsStream::Side::kWebServer);
  // As on a plain connection, a write waits without a limit for a client that does not read.
  stream.set_write_timeout(std::nullopt);
  handshakes_.push_back(&stream);
  if (handshakes_.size() > kMaxHandshakes) {
    handshakes_.front()->close();
    handshakes_.pop_front();
  }
  auto done = co_await stream.handshake(kHandshakeTimeout);
  std::erase(handshakes_, &stream);
  if (!done) {
    log::debug("TLS handshake failed", {{"remote", peer}, {"error", done.error().message}});
    co_return;
  }
  co_await serve(stream, listener.origin, std::move(peer), stream.peer());
}

// Serves requests on an established connection, and registers it so that stop() can close it. A remote
// connection is closed if its next request header does not arrive within kHeaderTimeout.
Task<void> HttpServer::serve(Stream& stream, Origin origin, std::string peer, Peer certificate) {
  const auto position = connections_.insert(connections_.end(), &stream);
  std::optional<TimerId> timer;
  const std::function<void(bool)> set_idle = [&](bool is_idle) {
    if (timer) loop_.cancel(*std::exchange(timer, std::nullopt));
    if (is_idle && origin == Origin::kRemote)
      timer = loop_.call_after(kHeaderTimeout, [&stream] { stream.close(); });
  };
  co_await serve_http(stream, std::move(peer), handler_, &loop_, set_idle, http2_, std::move(certificate));
  set_idle(false);
  stream.close_write();
  connections_.erase(position);
}

}  // namespace panal
