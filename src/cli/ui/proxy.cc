#include "cli/ui/proxy.h"

#include <algorithm>
#include <array>

#include "base/json.h"
#include "base/text.h"
#include "cli/ui/request_guard.h"
#include "cli/ui/response_head.h"
#include "cli/ui/websocket_exchange.h"
#include "sys/http/parser.h"
#include "sys/loop/async_fd.h"

namespace panal::cli {

static constexpr size_t kChunk = 32 << 10, kLongestHead = 128 << 10;
static constexpr Duration kParting = 2s;  // in which a client reads the end of an answer

std::string engine_target(const HttpRequest& r, std::string_view prefix) {
  std::string out;
  for (const auto& part : split(std::string_view(r.path).substr(prefix.size()), '/'))
    out += (out.empty() && part.empty() ? "" : "/") + url_encode(part);
  if (out.empty()) out = "/";
  char sign = '?';
  for (const auto& [name, value] : r.query) {
    out += sign + url_encode(name) + "=" + url_encode(value);
    sign = '&';
  }
  return out;
}

/// What is said to this server alone, or is the engine's connection's own business.
static bool is_private(const std::string& header) {
  constexpr std::array<std::string_view, 9> kPrivate = {
      "connection",    "cookie",         "expect", "host", "origin", "referer", "sec-websocket-protocol",
      "x-panal-login", "x-panal-session"};
  return std::ranges::find(kPrivate, header) != kPrivate.end();
}

static std::string head_for_engine(const HttpRequest& r, const std::string& target, const Headers& more,
                                   bool upgrades) {
  std::string out = r.method + " " + target + " HTTP/1.1\r\nHost: panal\r\n";
  for (const auto& [name, value] : r.headers) {
    const bool is_of_upgrade = name == "upgrade" || name.starts_with("sec-websocket-");
    if (!is_private(name) && (upgrades || !is_of_upgrade)) out += name + ": " + value + "\r\n";
  }
  for (const auto& [name, value] : more) out += name + ": " + value + "\r\n";
  return out + "Connection: " + (upgrades ? "Upgrade" : "close") + "\r\n\r\n";
}

static std::string added_headers(const HttpRequest& r) {
  std::string out;
  for (const auto& [name, value] : kProtection) out += std::string(name) + ": " + value + "\r\n";
  if (is_websocket(r)) out += "Sec-WebSocket-Protocol: panal\r\n";
  return out;
}

namespace {

/// The client's connection and the engine's, joined until both have ended.
class Passage {
 public:
  /// A client may end what it says and still listen: `half`; not one that speaks WebSocket.
  enum class End { kHalf, kWhole };
  Passage(AsioLoop& loop, panal::Stream& client, panal::Stream& engine, End end, bool may_upgrade)
      : loop_(loop), client_(client), engine_(engine), end_(end), may_upgrade_(may_upgrade) {}

  /// `refuse` answers the client where the engine has not.
  Task<void> run(std::string head, std::string added, std::function<Task<void>(Error)> refuse) {
    Scope ways;
    ways.spawn(up(std::move(head)));
    ways.spawn(watch());
    const auto answered = co_await down(std::move(added));
    if (!answered) co_await refuse(answered.error());
    over_ = true;
    client_.close_write();
    if (ended_) client_.close();
    const TimerId patience = loop_.call_after(kParting, [this] { client_.close(); });
    engine_.close();
    co_await ways.join();
    loop_.cancel(patience);
  }

 private:
  /// What comes after the engine has gone is read and dropped, so that the client comes to read the answer.
  Task<void> up(std::string head) {
    auto sent = co_await engine_.write(head);
    std::string chunk(kChunk, '\0');
    for (;;) {
      const auto n = co_await client_.read(chunk);
      if (!n || *n == 0) break;
      if (sent) sent = co_await engine_.write(std::string_view(chunk).substr(0, *n));
    }
    engine_.close_write();
    if (end_ == End::kWhole) engine_.close();
    ended_ = true;
    if (over_) client_.close();
  }

  Task<void> watch() {
    co_await client_.hung_up();
    engine_.close();
  }

  /// Fails if the client has received nothing, because the daemon sent no acceptable response.
  Task<Result<>> down(std::string added) {
    CO_TRY(const std::string head, co_await answer_head(added));
    bool goes_on = (co_await client_.write(head)).has_value();
    std::string chunk(kChunk, '\0');
    while (goes_on) {
      const auto n = co_await engine_.read(chunk);
      goes_on = n && *n > 0 && co_await client_.write(std::string_view(chunk).substr(0, *n));
    }
    co_return Result<>{};
  }

  /// The begin of the answer, with more headers; "100 Continue" and its like go before it.
  Task<Result<std::string>> answer_head(std::string_view added) {
    std::string all, chunk(kChunk, '\0');
    size_t begin = 0;
    int status = 0;
    for (;;) {
      const size_t end = all.find("\r\n\r\n", begin);
      if (end != all.npos) {
        CO_TRY(status, check_response_head(std::string_view(all).substr(begin, end + 4 - begin)));
        if (status >= 200 || status == 101) break;
        begin = end + 4;
        continue;
      }
      const auto n = co_await engine_.read(chunk);
      if (!n || *n == 0 || all.size() > kLongestHead)
        co_return fail(Code::kUnavailable, "closed the connection");
      all.append(chunk, 0, *n);
    }
    // If the browser reused this connection, the daemon could answer its request for a script.
    const std::string closing = status == 101 && may_upgrade_ ? "" : "Connection: close\r\n";
    all.insert(all.find("\r\n", begin) + 2, closing + std::string(added));
    co_return all;
  }

  AsioLoop& loop_;
  panal::Stream &client_, &engine_;
  const End end_;
  const bool may_upgrade_;
  bool ended_ = false, over_ = false;  // what the client says; what the engine answers
};

}  // namespace

static std::string error_text(const std::string& message) {
  return dump(JsonObject{{"message", message}}) + "\n";
}

/// The engine's answer, piece by piece, to whoever may have it in another form.
static Task<void> copy_answer(HttpExchange& http, panal::Stream& engine, std::string head,
                              Change change = nullptr) {
  http.on_close([&engine] { engine.close(); });
  HttpParser parser(HttpParser::Kind::kResponse);
  std::string buffer, body, chunk(kChunk, '\0');
  const std::function<void(std::string_view)> on_body = [&body](std::string_view data) { body += data; };
  auto sent = co_await engine.write(head);
  while (sent && !parser.done()) {
    const auto n = co_await engine.read(chunk);
    if (!n || *n == 0) break;
    buffer.append(chunk, 0, *n);
    const auto taken = parser.feed(buffer, on_body);
    if (!taken) break;
    buffer.erase(0, *taken);
    if (!parser.header_done() || parser.head().status >= 400) continue;
    if (!http.started()) sent = co_await http.begin(parser.head().status, "");
    std::string piece = std::exchange(body, {});
    if (sent) sent = co_await http.write(change ? change(std::move(piece)) : piece);
  }
  if (http.started()) co_return;
  const bool refused = parser.header_done();
  co_await http.reply(refused ? parser.head().status : 503,
                      refused ? body : error_text("the daemon closed the connection"));
}

Task<void> refuse(HttpExchange& http, Error why) {
  co_await http.reply(http_status(why.code), error_text(why.message));
}

/// Null where the engine does not answer: the client has heard of it then.
static Task<std::unique_ptr<FdStream>> reach(AsioLoop& loop, HttpExchange& http, Address engine) {
  const std::string where = engine.host;
  const std::function<Result<Fd>()> connect = [engine = std::move(engine)] { return dial(engine); };
  auto connected = co_await blocking(loop, connect, Lane::kRemote);
  if (connected) co_return std::make_unique<FdStream>(loop, std::move(*connected));
  const std::string why = "cannot connect to the daemon at " + where + ": " + connected.error().message;
  co_await refuse(http, {Code::kUnavailable, why});
  co_return nullptr;
}

Task<void> relay(AsioLoop& loop, HttpExchange& http, Address engine, std::string target, Change change) {
  const auto stream = co_await reach(loop, http, std::move(engine));
  const std::string head = "GET " + target + " HTTP/1.1\r\nHost: panal\r\nConnection: close\r\n\r\n";
  if (stream) co_await copy_answer(http, *stream, head, std::move(change));
}

Task<void> forward(AsioLoop& loop, HttpExchange& http, Address engine, std::string target, Headers more) {
  const std::string where = engine.host;
  const auto reached = co_await reach(loop, http, std::move(engine));
  if (!reached) co_return;
  FdStream& stream = *reached;
  const HttpRequest& request = http.request();
  if (wants_socket_of_answer(request))
    co_return co_await copy_answer(http, stream, head_for_engine(request, target, more, false));
  const bool upgrades = request.headers.contains("upgrade");
  const std::string head = head_for_engine(request, target, more, upgrades);
  const std::string added = added_headers(request);
  const auto end = is_websocket(request) ? Passage::End::kWhole : Passage::End::kHalf;
  Passage passage(loop, *http.pass_on(), stream, end, upgrades);
  const std::function<Task<void>(Error)> refuse = [&http, where](Error why) -> Task<void> {
    co_await http.reply(503, error_text("the daemon at " + where + " " + why.message));
  };
  co_await passage.run(head, added, refuse);
}

}  // namespace panal::cli
