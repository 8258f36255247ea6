#include "cli/ui/server.h"

#include "base/json.h"
#include "base/text.h"
#include "cli/ui/http/proxy.h"
#include "cli/ui/http/request_guard.h"
#include "client/client.h"
#include "client/config.h"
#include "client/credentials.h"
#include "io/stream.h"
#include "io/ui_files.h"
#include "web/websocket_exchange.h"

namespace panal::cli {

namespace {

// Identifies the image whose registry credentials a request needs. The UI server sends them directly to the
// daemon, so the browser never sees them.
struct CredentialRequest {
  std::string image;
  bool is_required = false;  // missing credentials are an error
};

// Pulls and registry queries always get credentials. For a service, the web UI requests them with the header
// `X-Panal-Login: IMAGE` (percent-encoded), the equivalent of --with-registry-auth.
std::optional<CredentialRequest> find_credential_request(const HttpRequest& request) {
  constexpr std::string_view kPrefix = "/engine/distribution/", kSuffix = "/json";
  const std::string requested = url_decode(request.header("x-panal-login"));
  // Missing credentials are an error (`is_required`) only if the web UI has explicitly requested them.
  if (!requested.empty()) return CredentialRequest{requested, true};
  const std::string pulled = request.path == "/engine/images/create" ? request.param("fromImage") : "";
  if (!pulled.empty()) return CredentialRequest{pulled, false};
  // A registry query has the path /engine/distribution/IMAGE/json.
  std::string_view path = request.path;
  if (!path.starts_with(kPrefix) || !path.ends_with(kSuffix)) return std::nullopt;
  path.remove_prefix(kPrefix.size());
  path.remove_suffix(std::min(kSuffix.size(), path.size()));
  return CredentialRequest{std::string(path), false};
}

// Returns the X-Registry-Auth header from the current configuration in `config_dir`. It blocks, because it
// may run a credential helper.
Result<client::Headers> registry_auth_headers(const CredentialRequest& credentials,
                                              const std::string& config_dir) {
  client::Headers found = client::auth_header_for_image(client::Config::load(config_dir), credentials.image);
  if (credentials.is_required && found.empty()) {
    const std::string registry = client::registry_for_image(credentials.image);
    const std::string registry_arg = registry == client::kDockerHub ? "" : " " + registry;
    return fail(Code::kInvalid,
                "no credentials are stored for " + credentials.image + ": run panal login" + registry_arg);
  }
  return found;
}

}  // namespace

static constexpr size_t kMaxLoginBodyBytes = 4096;

Task<void> UiServer::handle(HttpExchange& http) {
  const HttpRequest& request = http.request();
  for (const auto& [name, value] : web::kSecurityHeaders) http.add_header(name, value);
  const auto error = check_request(request, deps_.port, authenticator_);
  // A script cannot see why a WebSocket handshake failed. To report an expired token, the server accepts the
  // handshake and sends the error in the close frame.
  const bool is_logged_out = error && error->code == Code::kUnauthorized;
  if (error && !(is_logged_out && web::is_websocket(request))) co_return co_await reply_error(http, *error);
  if (request.path == "/session") co_return co_await log_in(http);
  if (!needs_token(request)) co_return co_await send_file(http);
  // The browser sent its token as a subprotocol next to "panal", and expects the server to select one.
  if (web::is_websocket(request)) http.add_header("Sec-WebSocket-Protocol", "panal");
  if (!is_logged_out && !web::wants_websocket_response(request)) co_return co_await route_authenticated(http);
  // Browsers allow few HTTP connections per server, so the web UI requests streams over WebSockets.
  web::WebSocketExchange socket(deps_.loop, http);
  if (is_logged_out)
    co_await reply_error(socket, *error);
  else
    co_await route_authenticated(socket);
  co_await socket.close();
}

Task<void> UiServer::route_authenticated(HttpExchange& http) {
  const HttpRequest& request = http.request();
  if (request.path.starts_with("/engine")) co_return co_await proxy_to_daemon(http);
  if (request.path.starts_with("/stacks")) co_return co_await deps_.stacks->handle(http);
  // needs_token() admits only three prefixes, so the remaining paths are under /lab.
  if (deps_.lab) co_return co_await deps_.lab->handle(http);
  co_await reply_error(http, {Code::kNotFound, "this client does not support labs"});
}

Task<void> UiServer::proxy_to_daemon(HttpExchange& http) {
  client::Headers auth_headers;
  // The browser has no registry credentials, so this server adds them to the requests that need them.
  if (const auto credentials = find_credential_request(http.request())) {
    const std::function<Result<client::Headers>()> lookup = [&] {
      return registry_auth_headers(*credentials, deps_.config_dir);
    };
    auto found = co_await blocking(deps_.loop, lookup, Lane::kRemote);
    if (!found) co_return co_await reply_error(http, found.error());
    auth_headers = std::move(*found);
  }
  const std::string target = daemon_target(http.request(), "/engine");
  co_await proxy_request(deps_.loop, http, deps_.daemon, target, std::move(auth_headers));
}

// Serves a static file of the web UI. The files come from this program, never from the daemon: the scripts
// hold the session token, which gives access to the user's registry credentials and to the lab's terminals.
Task<void> UiServer::send_file(HttpExchange& http) {
  const HttpRequest& request = http.request();
  if (request.method != "GET" && request.method != "HEAD")
    co_return co_await reply_error(http, {Code::kNotFound, "page not found"});
  const auto sent = co_await send_ui_file(
      http, request.path == "/" ? "index.html" : request.path.substr(request.path.starts_with('/') ? 1 : 0));
  if (!sent) co_await reply_error(http, sent.error());
}

// Responds to a failed login with 403, or with 410 if the code has expired, because then even the correct
// code would fail.
static Task<void> reject_code(HttpExchange& http, const Authenticator& authenticator) {
  if (authenticator.has_code())
    co_return co_await reply_error(
        http, {Code::kForbidden, "wrong access code: enter the code that panal ui printed"});
  const char* message =
      "the access code has expired: press Enter in the terminal of panal ui to get a new one";
  co_await http.reply(410, dump(JsonObject{{"message", message}}) + "\n");
}

Task<void> UiServer::log_in(HttpExchange& http) {
  const HttpRequest& request = http.request();
  if (request.method != "POST") co_return co_await reply_error(http, {Code::kNotFound, "page not found"});
  const auto body = co_await http.body(kMaxLoginBodyBytes);
  if (!body) co_return co_await reply_error(http, body.error());
  if (is_form(request)) co_return co_await log_in_with_form(http, *body);
  const auto json = parse_json(*body);
  if (!lower(request.header("content-type")).starts_with("application/json") || !json)
    co_return co_await reply_error(
        http, {Code::kInvalid, "the request body must be JSON in the form {\"code\": \"...\"}"});
  const bool had_code = authenticator_.has_code();
  const auto token = authenticator_.log_in_with_code(string_at(*json, {"code"}));
  if (token) {
    deps_.print("A browser logged in.");
    co_return co_await http.reply(200, dump(JsonObject{{"token", *token}}) + "\n");
  }
  if (had_code && !authenticator_.has_code())
    deps_.print("The access code expired after too many wrong attempts. Press Enter to get a new one.");
  co_await reject_code(http, authenticator_);
}

// Returns the value of the form field "code".
static std::string code_from_form(const std::string& form) {
  for (const auto& field : split(form, '&'))
    if (field.starts_with("code="))
      return url_decode(std::string_view(field).substr(5), /*plus_is_space=*/true);
  return "";
}

// Handles the form of the launcher, a local file that `panal ui` opens in the browser and that posts a login
// key. The response is index.html with the session token inserted.
Task<void> UiServer::log_in_with_form(HttpExchange& http, const std::string& form) {
  const auto token = authenticator_.log_in_with_key(code_from_form(form));
  if (!token) co_return co_await reject_code(http, authenticator_);
  deps_.on_browser_login();
  deps_.print("The browser logged in.");
  auto html = read_ui_file("index.html");
  if (!html) co_return co_await reply_error(http, html.error());
  constexpr std::string_view kTokenMarker = "<meta name=\"session\" content=\"";
  if (const size_t pos = html->find(kTokenMarker); pos != html->npos)
    html->insert(pos + kTokenMarker.size(), *token);
  co_await http.reply(200, std::move(*html), "text/html; charset=utf-8");
}

}  // namespace panal::cli
