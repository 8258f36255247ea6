#include "daemon/web/web_router.h"

#include "daemon/web/engine_exchange.h"
#include "io/ui_files.h"
#include "web/request_guard.h"
#include "web/websocket_exchange.h"

namespace panal::web {

// A script cannot see why a WebSocket handshake has failed, so the error goes into the close frame.
static Task<void> refuse(Loop& loop, HttpExchange& http, int status, std::string message) {
  if (!is_websocket(http.request())) co_return co_await http.reply(status, error_json(message));
  WebSocketExchange socket(loop, http);
  co_await socket.reply(status, error_json(message), "application/json");
  co_await socket.close();
}

static Task<Result<>> send_page_file(HttpExchange& http) {
  const HttpRequest& request = http.request();
  if (request.method != "GET" && request.method != "HEAD") co_return fail(Code::kNotFound, "page not found");
  if (request.path != "/" && request.path != "/index.html")
    co_return co_await send_ui_file(http, request.path.substr(1));
  CO_TRY(std::string html, read_ui_file("index.html"));
  constexpr std::string_view kHead = "<head>";
  if (const size_t position = html.find(kHead); position != html.npos)
    html.insert(position + kHead.size(), "\n<meta name=\"server\" content=\"daemon\">");
  co_await http.reply(200, std::move(html), "text/html; charset=utf-8");
  co_return Result<>{};
}

Task<void> WebRouter::handle(HttpExchange& http, std::function<void()> on_authenticated) {
  const HttpRequest& request = http.request();
  for (const auto& [name, value] : kSecurityHeaders) http.add_header(name, value);
  http.add_header("Cross-Origin-Opener-Policy", "same-origin");
  if (const auto error = check_origin(request, "https"))
    co_return co_await http.reply(http_status(error->code), error_json(error->message));
  const bool is_engine = is_under_path(request.path, kEnginePrefix);
  if (!is_engine && !is_under_path(request.path, "/session")) {
    if (!co_await send_page_file(http)) co_await http.reply(404, error_json("page not found"));
    co_return;
  }

  http.add_header("Cache-Control", "no-store");
  if (login::SessionRoutes::is_public(request)) co_return co_await sessions_.handle(http, nullptr);
  // The browser has sent its token as a subprotocol next to "panal", and expects the server to select one.
  if (is_websocket(request)) http.add_header("Sec-WebSocket-Protocol", "panal");
  const auto identity = co_await accounts_.identify(session_token(request));
  if (!identity)
    co_return co_await refuse(loop_, http, http_status(identity.error().code), identity.error().message);
  on_authenticated();
  if (!is_engine) co_return co_await sessions_.handle(http, &*identity);
  if (is_websocket(request) && has_too_many_websockets(identity->user))
    co_return co_await refuse(loop_, http, 429, "too many streams are open: close some tabs");

  const auto position =
      open_requests_.insert(open_requests_.end(), {&*identity, &http, is_websocket(request)});
  if (wants_websocket_response(request)) {
    WebSocketExchange socket(loop_, http);
    co_await serve_engine(socket, *identity);
    co_await socket.close();
  } else {
    co_await serve_engine(http, *identity);
  }
  open_requests_.erase(position);
}

Task<void> WebRouter::serve_engine(HttpExchange& http, const login::Identity& identity) {
  EngineExchange engine(loop_, http);
  co_await handle_user_(engine, {identity.user});
  co_await engine.finish();
}

bool WebRouter::has_too_many_websockets(const std::string& user) const {
  const auto is_counted = [&user](const OpenRequest& open) {
    return open.is_websocket && open.identity->user == user;
  };
  return static_cast<size_t>(std::ranges::count_if(open_requests_, is_counted)) >= kMaxWebSocketsPerUser;
}

void WebRouter::abort_ended_logins() {
  std::map<std::string, bool> is_valid;  // by the token's digest
  for (const OpenRequest& open : open_requests_) {
    const auto [entry, is_new] = is_valid.try_emplace(open.identity->token_digest);
    if (is_new) entry->second = accounts_.is_logged_in(*open.identity);
    if (!entry->second) open.http->abort();
  }
}

}  // namespace panal::web
