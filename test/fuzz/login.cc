// Fuzzes what a browser sends before it has logged in, and the stored account. No input is a valid token,
// invitation or code for an account that has none.
#include "fuzz.h"
#include "login/throttle.h"
#include "login/totp.h"
#include "web/request_guard.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  if (const auto key = login::decode_totp_secret(text)) MUST(key->size() == size * 5 / 8);
  if (login::check_new_password(text)) MUST(size >= 12 && size <= 256);
  MUST(login::user_of_token(login::make_token(text, "0123")) == text);
  MUST(login::client_network(text).size() <= std::max<size_t>(size, 16));

  HttpRequest request{.headers = {{"upgrade", "websocket"}, {"sec-websocket-protocol", text}}};
  MUST(!web::session_token(request).contains(','));
  request.headers = {{"host", "example.org:7263"}, {"origin", text}};
  MUST(web::check_origin(request, "https") || text.empty() || text == "https://example.org:7263");

  if (const auto body = decode_json<login::SessionRequest>(text)) {
    const login::Account empty{.invited_until = WallTime::max(), .logins = {{.expires = WallTime::max()}}};
    MUST(!empty.is_invited(body->invitation, {}));
    MUST(!empty.find_login(body->secret, {}));
  }
  if (const auto account = decode_json<login::Account>(text))
    MUST(decode_json<login::Account>(encode_json(*account)).has_value());
  return 0;
}
