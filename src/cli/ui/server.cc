#include "cli/ui/server.h"

#include "base/json.h"
#include "base/text.h"
#include "cli/ui/proxy.h"
#include "cli/ui/registry_auth.h"
#include "cli/ui/request_guard.h"
#include "cli/ui/websocket_exchange.h"
#include "client/client.h"
#include "io/ui_files.h"

namespace panal::cli {

static constexpr size_t kLongestForm = 4096;

Task<void> PageServer::answer(HttpExchange& http) {
  const HttpRequest& r = http.request();
  for (const auto& [name, value] : kProtection) http.add_header(name, value);
  const auto why = refusal(r, parts_.port, entrance_);
  // A page sees nothing of a refused handshake. That its token has ended it must see.
  const bool has_ended = why && why->code == Code::kUnauthorized;
  if (why && !(has_ended && is_websocket(r))) co_return co_await refuse(http, *why);
  if (r.path == "/session") co_return co_await enter(http);
  if (!needs_token(r)) co_return co_await send_file(http);
  if (is_websocket(r)) http.add_header("Sec-WebSocket-Protocol", "panal");
  if (!has_ended && !wants_socket_of_answer(r)) co_return co_await answer_entered(http);
  SocketExchange socket(parts_.loop, http);
  if (has_ended)
    co_await refuse(socket, *why);
  else
    co_await answer_entered(socket);
  co_await socket.leave();
}

Task<void> PageServer::answer_entered(HttpExchange& http) {
  const HttpRequest& r = http.request();
  if (r.path.starts_with("/engine")) co_return co_await ask_engine(http);
  if (r.path.starts_with("/stacks")) co_return co_await parts_.stacks->answer(http);
  if (parts_.playground) co_return co_await parts_.playground->answer(http);
  co_await refuse(http, {Code::kNotFound, "this client does not support labs"});
}

Task<void> PageServer::ask_engine(HttpExchange& http) {
  Headers login;
  if (const auto wish = login_wish(http.request())) {
    const std::function<Result<Headers>()> look = [&] { return login_for(*wish, parts_.settings); };
    auto found = co_await blocking(parts_.loop, look, Lane::kRemote);
    if (!found) co_return co_await refuse(http, found.error());
    login = std::move(*found);
  }
  const std::string target = engine_target(http.request(), "/engine");
  co_await forward(parts_.loop, http, parts_.engine, target, std::move(login));
}

// The files come from this program, never from the daemon: the scripts hold the session token, which gives
// access to the user's registry credentials and to the lab's terminals.
Task<void> PageServer::send_file(HttpExchange& http) {
  const HttpRequest& r = http.request();
  if (r.method != "GET" && r.method != "HEAD")
    co_return co_await refuse(http, {Code::kNotFound, "page not found"});
  const auto sent = co_await send_page_file(
      http, r.path == "/" ? "index.html" : r.path.substr(r.path.starts_with('/') ? 1 : 0));
  if (!sent) co_await refuse(http, sent.error());
}

// ---- entering

/// 410: the right one would do no more, either.
static Task<void> refuse_code(HttpExchange& http, const Entrance& entrance) {
  if (entrance.has_code())
    co_return co_await refuse(http,
                              {Code::kForbidden, "wrong access code: enter the code that panal ui printed"});
  const char* why = "the access code has expired: press Enter in the terminal of panal ui to get a new one";
  co_await http.reply(410, dump(JsonObject{{"message", why}}) + "\n");
}

Task<void> PageServer::enter(HttpExchange& http) {
  const HttpRequest& r = http.request();
  if (r.method != "POST") co_return co_await refuse(http, {Code::kNotFound, "page not found"});
  const auto body = co_await http.body(kLongestForm);
  if (!body) co_return co_await refuse(http, body.error());
  if (is_form(r)) co_return co_await enter_by_form(http, *body);
  const auto json = parse_json(*body);
  if (!lower(r.header("content-type")).starts_with("application/json") || !json)
    co_return co_await refuse(
        http, {Code::kInvalid, "the request body must be JSON in the form {\"code\": \"...\"}"});
  const bool counted = entrance_.has_code();
  const auto token = entrance_.enter_by_code(text_at(*json, {"code"}));
  if (token) {
    parts_.tell("A browser logged in.");
    co_return co_await http.reply(200, dump(JsonObject{{"token", *token}}) + "\n");
  }
  if (counted && !entrance_.has_code())
    parts_.tell("The access code expired after too many wrong attempts. Press Enter to get a new one.");
  co_await refuse_code(http, entrance_);
}

/// The value of "code=...".
static std::string code_in(const std::string& form) {
  for (const auto& field : split(form, '&'))
    if (field.starts_with("code=")) return url_decode(std::string_view(field).substr(5), true);
  return "";
}

// From the private file that opens the browser. The answer is the page itself, with its token.
Task<void> PageServer::enter_by_form(HttpExchange& http, const std::string& form) {
  const auto token = entrance_.enter_by_key(code_in(form));
  if (!token) co_return co_await refuse_code(http, entrance_);
  parts_.on_key();
  parts_.tell("The browser logged in.");
  auto page = read_page_file("index.html");
  if (!page) co_return co_await refuse(http, page.error());
  constexpr std::string_view kPlace = "<meta name=\"session\" content=\"";
  if (const size_t at = page->find(kPlace); at != page->npos) page->insert(at + kPlace.size(), *token);
  co_await http.reply(200, std::move(*page), "text/html; charset=utf-8");
}

}  // namespace panal::cli
