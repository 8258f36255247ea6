#include "cli/ui/http/proxy.h"

#include "base/json.h"
#include "base/text.h"
#include "cli/ui/http/response_head.h"
#include "io/request_head.h"
#include "sys/http/parser.h"
#include "sys/loop/async_fd.h"
#include "web/request_guard.h"
#include "web/websocket_exchange.h"

namespace panal::cli {

static constexpr size_t kProxyChunkBytes = 32 << 10;
static constexpr size_t kMaxResponseHeadBytes = 128 << 10;
static constexpr Duration kCloseTimeout = 2s;  // for the client to read the end of a response

// The request holds its path and query in decoded form, so each part is encoded again.
std::string daemon_target(const HttpRequest& request, std::string_view prefix) {
  std::string out;
  for (const auto& part : split(std::string_view(request.path).substr(prefix.size()), '/'))
    out += (out.empty() && part.empty() ? "" : "/") + url_encode(part);
  if (out.empty()) out = "/";
  char separator = '?';
  for (const auto& [name, value] : request.query) {
    out += separator + url_encode(name) + "=" + url_encode(value);
    separator = '&';
  }
  return out;
}

// Whether a header is meant for the UI server or is specific to the client's connection.
static bool is_dropped_header(const std::string& header) {
  return header == "connection" || header == "host" || web::is_private_header(header);
}

// Returns the head of the request to the daemon. Unless `upgrades` is set, it omits the upgrade and WebSocket
// headers and asks the daemon to close the connection after its response.
static std::string daemon_request_head(const HttpRequest& request, const std::string& target,
                                       const client::Headers& extra_headers, bool upgrades) {
  RequestHead head(request.method, target);
  head.add("Host", "panal");
  for (const auto& [name, value] : request.headers)
    if (!is_dropped_header(name) && (upgrades || !web::is_upgrade_header(name))) head.add(name, value);
  for (const auto& [name, value] : extra_headers) head.add(name, value);
  return head.add("Connection", upgrades ? "Upgrade" : "close").text();
}

static std::string extra_response_headers(const HttpRequest& request) {
  std::string out;
  for (const auto& [name, value] : web::kSecurityHeaders) out += std::string(name) + ": " + value + "\r\n";
  // The browser sent its token as a subprotocol next to "panal", and expects the server to select one.
  if (web::is_websocket(request)) out += "Sec-WebSocket-Protocol: panal\r\n";
  return out;
}

namespace {

// Copies bytes between the client and the daemon until both directions have ended.
class Tunnel {
 public:
  // An HTTP client may half-close its connection and keep reading. A WebSocket client may not.
  enum class CloseMode { kHalf, kFull };
  Tunnel(AsioLoop& loop, panal::Stream& client, panal::Stream& daemon, CloseMode close_mode, bool may_upgrade)
      : loop_(loop), client_(client), daemon_(daemon), close_mode_(close_mode), may_upgrade_(may_upgrade) {}

  // Sends the request `head` to the daemon, and then copies in both directions. `response_headers` are added
  // to the response. `on_error` responds to the client if the daemon sends no acceptable response.
  Task<void> run(std::string head, std::string response_headers, std::function<Task<void>(Error)> on_error) {
    Scope scope;
    scope.spawn(copy_to_daemon(std::move(head)));
    scope.spawn(close_on_hangup());
    const auto responded = co_await copy_to_client(std::move(response_headers));
    if (!responded) co_await on_error(responded.error());
    response_done_ = true;
    client_.close_write();
    // If the client is still sending, the close waits for it, up to the timeout; see copy_to_daemon().
    if (request_done_) client_.close();
    const TimerId timeout = loop_.call_after(kCloseTimeout, [this] { client_.close(); });
    daemon_.close();
    co_await scope.join();
    loop_.cancel(timeout);
  }

 private:
  // Sends `head` and then the client's input. After the daemon closes, further input is read and discarded,
  // so that the client gets to read the response.
  Task<void> copy_to_daemon(std::string head) {
    auto sent = co_await daemon_.write(head);
    std::string chunk(kProxyChunkBytes, '\0');
    for (;;) {
      const auto n = co_await client_.read(chunk);
      if (!n || *n == 0) break;
      if (sent) sent = co_await daemon_.write(std::string_view(chunk).substr(0, *n));
    }
    daemon_.close_write();
    if (close_mode_ == CloseMode::kFull) daemon_.close();
    request_done_ = true;
    if (response_done_) client_.close();
  }

  Task<void> close_on_hangup() {
    co_await client_.wait_for_hangup();
    daemon_.close();
  }

  // Copies the daemon's response to the client. It fails only if the daemon sent no acceptable response head,
  // and the client has then received nothing.
  Task<Result<>> copy_to_client(std::string response_headers) {
    CO_TRY(const std::string head, co_await read_response_head(response_headers));
    bool is_open = (co_await client_.write(head)).has_value();
    std::string chunk(kProxyChunkBytes, '\0');
    while (is_open) {
      const auto n = co_await daemon_.read(chunk);
      is_open = n && *n > 0 && co_await client_.write(std::string_view(chunk).substr(0, *n));
    }
    co_return Result<>{};
  }

  // Reads the response head and inserts `response_headers`. Informational responses such as "100 Continue"
  // are kept before it.
  Task<Result<std::string>> read_response_head(std::string_view response_headers) {
    std::string received, chunk(kProxyChunkBytes, '\0');
    size_t begin = 0;
    int status = 0;
    for (;;) {
      const size_t end = received.find("\r\n\r\n", begin);
      if (end != received.npos) {
        CO_TRY(status, check_response_head(std::string_view(received).substr(begin, end + 4 - begin)));
        // 101 Switching Protocols is the only 1xx status that no further head follows.
        if (status >= 200 || status == 101) break;
        begin = end + 4;
        continue;
      }
      const auto n = co_await daemon_.read(chunk);
      if (!n || *n == 0 || received.size() > kMaxResponseHeadBytes)
        co_return fail(Code::kUnavailable, "closed the connection");
      received.append(chunk, 0, *n);
    }
    // The browser must not reuse this connection. Its next request would go straight to the daemon, which
    // could then serve its own scripts as those of the web UI.
    const std::string closing = status == 101 && may_upgrade_ ? "" : "Connection: close\r\n";
    received.insert(received.find("\r\n", begin) + 2, closing + std::string(response_headers));
    co_return received;
  }

  AsioLoop& loop_;
  panal::Stream &client_, &daemon_;
  const CloseMode close_mode_;
  const bool may_upgrade_;
  bool request_done_ = false, response_done_ = false;
};

}  // namespace

static std::string error_body(const std::string& message) {
  return dump(JsonObject{{"message", message}}) + "\n";
}

// Parses the daemon's response and writes its body to the exchange chunk by chunk, through the optional
// filter.
static Task<void> copy_response(HttpExchange& http, panal::Stream& daemon, std::string head,
                                ChunkFilter filter = nullptr) {
  http.on_close([&daemon] { daemon.close(); });
  HttpParser parser(HttpParser::Kind::kResponse);
  std::string buffer, body, chunk(kProxyChunkBytes, '\0');
  const std::function<void(std::string_view)> on_body = [&body](std::string_view data) { body += data; };
  auto sent = co_await daemon.write(head);
  while (sent && !parser.done()) {
    const auto n = co_await daemon.read(chunk);
    if (!n || *n == 0) break;
    buffer.append(chunk, 0, *n);
    const auto consumed = parser.feed(buffer, on_body);
    if (!consumed) break;
    buffer.erase(0, *consumed);
    // An error response is collected and sent whole below, so that the client gets its status and message.
    if (!parser.header_done() || parser.head().status >= 400) continue;
    if (!http.has_started()) sent = co_await http.begin_chunked(parser.head().status, "");
    std::string chunk = std::exchange(body, {});
    if (sent) sent = co_await http.write(filter ? filter(std::move(chunk)) : chunk);
  }
  if (http.has_started()) co_return;
  const bool has_response = parser.header_done();
  co_await http.reply(has_response ? parser.head().status : 503,
                      has_response ? body : error_body("the daemon closed the connection"));
}

Task<void> reply_error(HttpExchange& http, Error error) {
  co_await http.reply(http_status(error.code), error_body(error.message));
}

// Returns null if the daemon is unreachable, after sending the error to the client.
static Task<std::unique_ptr<FdStream>> connect_to_daemon(AsioLoop& loop, HttpExchange& http,
                                                         client::Address daemon) {
  const std::string host = daemon.host;
  const std::function<Result<Fd>()> connect = [daemon = std::move(daemon)] { return client::dial(daemon); };
  auto connected = co_await blocking(loop, connect, Lane::kRemote);
  if (connected) co_return std::make_unique<FdStream>(loop, std::move(*connected));
  const std::string message = "cannot connect to the daemon at " + host + ": " + connected.error().message;
  co_await reply_error(http, {Code::kUnavailable, message});
  co_return nullptr;
}

Task<void> relay_stream(AsioLoop& loop, HttpExchange& http, client::Address daemon, std::string target,
                        ChunkFilter filter) {
  const auto stream = co_await connect_to_daemon(loop, http, std::move(daemon));
  const std::string head = RequestHead("GET", target).add("Host", "panal").add("Connection", "close").text();
  if (stream) co_await copy_response(http, *stream, head, std::move(filter));
}

Task<void> proxy_request(AsioLoop& loop, HttpExchange& http, client::Address daemon, std::string target,
                         client::Headers extra_headers) {
  const std::string host = daemon.host;
  const auto connection = co_await connect_to_daemon(loop, http, std::move(daemon));
  if (!connection) co_return;
  FdStream& stream = *connection;
  const HttpRequest& request = http.request();
  // There are two cases. If the browser wants an ordinary response over a WebSocket, `http` wraps it in
  // frames, and the daemon sees a plain request. Everything else, including real upgrades, is tunneled.
  if (web::wants_websocket_response(request))
    co_return co_await copy_response(http, stream,
                                     daemon_request_head(request, target, extra_headers, /*upgrades=*/false));
  const bool upgrades = request.headers.contains("upgrade");
  const std::string head = daemon_request_head(request, target, extra_headers, upgrades);
  const std::string response_headers = extra_response_headers(request);
  const auto close_mode = web::is_websocket(request) ? Tunnel::CloseMode::kFull : Tunnel::CloseMode::kHalf;
  Tunnel tunnel(loop, *http.take_connection(), stream, close_mode, upgrades);
  const std::function<Task<void>(Error)> on_error = [&http, host](Error error) -> Task<void> {
    co_await http.reply(503, error_body("the daemon at " + host + " " + error.message));
  };
  co_await tunnel.run(head, response_headers, on_error);
}

}  // namespace panal::cli
