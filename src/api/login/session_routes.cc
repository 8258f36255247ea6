#include "api/login/session_routes.h"

#include <fmt/core.h>

#include "api/access/user_directory.h"
#include "login/totp.h"
#include "monitor/audit_log.h"
#include "web/request_guard.h"

namespace panal::login {

static constexpr size_t kMaxSessionBodyBytes = 4096;
static constexpr size_t kMaxBrowserBytes = 200;
static constexpr std::string_view kLoginPathPrefix = "/session/logins/";

// One request, and what has been found out about it.
struct SessionRoutes::Session {
  HttpExchange& http;
  const Identity* identity;
  SessionRequest body = {};
  std::string user = {};
  std::string known_client = {};              // the login or the device; empty for a stranger
  std::optional<PasswordHash> verified = {};  // the stored hash, once the request's password has matched it
  std::string action = {};                    // for the audit log; empty if the request changes nothing
  Duration retry_after = 1s;
  Json response = {};

  Result<> admit(const Throttle::Attempt& attempt) {
    if (attempt.wait <= 0s) return {};
    retry_after = std::chrono::ceil<std::chrono::seconds>(attempt.wait);
    return fail(Code::kUnavailable, kTooManyAttempts,
                fmt::format("too many failed attempts: try again in {} seconds", retry_after / 1s));
  }
};

static std::unexpected<Error> wrong_password() {
  return fail(Code::kForbidden, kWrongPassword, "wrong user name or password");
}

bool SessionRoutes::is_public(const HttpRequest& request) {
  return request.method == "POST" && (request.path == "/session" || request.path == "/session/invitation" ||
                                      request.path == "/session/accept");
}

static Task<void> send_session_error(HttpExchange& http, Error error, Duration retry_after) {
  JsonObject body{{"message", error.message}};
  for (const ErrorReason* reason :
       {&kWrongPassword, &kWeakPassword, &kInvalidInvitation, &kCodeRequired, &kWrongCode, &kTooManyAttempts})
    if (error.is(*reason)) body["reason"] = reason->name;
  int status = error.is(kInvalidInvitation) ? 410 : http_status(error.code);
  if (error.is(kTooManyAttempts)) {
    status = 429;
    body["retryAfter"] = retry_after / 1s;
    http.add_header("Retry-After", std::to_string(retry_after / 1s));
  }
  co_await http.reply(status, dump(body) + "\n");
}

Task<void> SessionRoutes::handle(HttpExchange& http, const Identity* identity) {
  Session session{http, identity};
  if (identity) {
    session.user = identity->user;
    session.known_client = identity->token_digest;
  }
  const Result<> result = co_await route(session);

  // Each recorded failure has cost a hash, which bounds their rate. An unknown name may be a misplaced
  // password.
  const bool is_denied = !result && (result.error().is(kWrongPassword) || result.error().is(kWrongCode));
  if (!session.action.empty() && (result || is_denied))
    deps_.audit->record({.user = deps_.users->current().find(session.user) ? session.user : "",
                         .action = session.action,
                         .result = result ? "ok" : "denied",
                         .reason = result ? "" : result.error().message,
                         .remote = http.request().remote});
  if (!result) co_return co_await send_session_error(http, result.error(), session.retry_after);
  const bool has_body = !session.response.is_null();
  co_await http.reply(has_body ? 200 : 204, has_body ? dump(session.response) : "");
}

Task<Result<>> SessionRoutes::route(Session& session) {
  const HttpRequest& request = session.http.request();
  if (request.method == "POST") {
    // A form on another website cannot send this type.
    if (!lower(request.header("content-type")).starts_with("application/json"))
      co_return fail(Code::kInvalid, "the request body must be JSON");
    CO_TRY(const std::string text, co_await session.http.body(kMaxSessionBodyBytes));
    CO_TRY(session.body, decode_json<SessionRequest>(text));
  }

  const std::string route = request.method + " " + request.path;
  if (!session.identity) CO_TRYV(co_await accounts_.catch_up());
  if (route == "POST /session") co_return co_await log_in(session);
  if (route == "POST /session/invitation") co_return co_await inspect_invitation(session);
  if (route == "POST /session/accept") co_return co_await accept_invitation(session);

  CHECK(session.identity != nullptr);
  if (route == "GET /session") co_return co_await inspect_account(session);
  if (route == "POST /session/password") co_return co_await change_password(session);
  if (route == "POST /session/totp") co_return co_await add_totp(session);
  if (route == "POST /session/totp/remove") co_return co_await remove_totp(session);
  session.action = "logout";
  if (route == "DELETE /session")
    co_return co_await accounts_.end_login(session.user, session.identity->login_id);
  if (request.method == "DELETE" && request.path.starts_with(kLoginPathPrefix))
    co_return co_await accounts_.end_login(session.user, request.path.substr(kLoginPathPrefix.size()));
  co_return fail(Code::kNotFound, "page not found");
}

// ---- Steps

// A user who does not exist or has no password costs the same work, and gets the same error.
Task<Result<>> SessionRoutes::verify_password(Session& session) {
  const bool is_known = !session.known_client.empty();
  const MonoTime now = deps_.loop.now();
  const Throttle::Attempt attempt =
      is_known ? throttle_.try_password_of_known(session.known_client, now)
               : throttle_.try_password_of_stranger(session.http.request().remote, session.user, now);
  CO_TRYV(session.admit(attempt));

  const PasswordHash stored = accounts_.find(session.user).password;
  const auto given = co_await hasher_.hash(
      session.body.password, stored,
      is_known ? PasswordHasher::Priority::kKnown : PasswordHasher::Priority::kStranger);
  if (given && !web::secrets_match(stored.digest, given->digest)) co_return wrong_password();
  throttle_.refund(attempt);
  if (!given) co_return fail(given.error());
  session.verified = stored;
  co_return Result<>{};
}

Task<Result<PasswordHash>> SessionRoutes::hash_new_password(std::string password) {
  return hasher_.hash(std::move(password), {.salt = hex(deps_.entropy.bytes(16))},
                      PasswordHasher::Priority::kKnown);
}

Result<> SessionRoutes::use_code(Session& session, Account& account) {
  const Throttle::Attempt attempt =
      throttle_.try_code(session.user + " " + session.known_client, deps_.loop.now());
  TRYV(session.admit(attempt));
  Result<> used = use_totp_code(accounts_.crypto(), account, session.body.code, deps_.loop.wall_now());
  if (used || !used.error().is(kWrongCode)) throttle_.refund(attempt);
  return used;
}

// What has authorized the request may have ended while it waited for a hash.
Task<Result<>> SessionRoutes::edit(Session& session, Change change) {
  return accounts_.edit(session.user, [this, &session, change](Account& account) -> Result<> {
    if (session.identity && !account.find_login(session.identity->token_digest, deps_.loop.wall_now()))
      return fail(Code::kUnauthorized, "not logged in");
    if (session.verified && account.password != *session.verified) return wrong_password();
    return change(account);
  });
}

Task<Result<>> SessionRoutes::edit_and_add_login(Session& session, Change change) {
  const HttpRequest& request = session.http.request();
  const WallTime now = deps_.loop.wall_now();
  const std::string token = make_token(session.user, accounts_.new_secret());
  const Login login{.id = hex(deps_.entropy.bytes(6)),
                    .token_digest = accounts_.digest(token),
                    .created = now,
                    .expires = now + kLoginLifetime,
                    .address = request.remote,
                    .browser = to_utf8(request.header("user-agent").substr(0, kMaxBrowserBytes))};
  std::string device;
  CO_TRYV(co_await edit(session, [&](Account& account) -> Result<> {
    TRYV(change(account));
    const bool keeps_device = account.knows_device(accounts_.digest(session.body.device));
    device = keeps_device ? session.body.device : accounts_.new_secret();
    account.add_login(login, accounts_.digest(device));
    return {};
  }));
  session.response = JsonObject{{"Token", token}, {"User", session.user}, {"Device", device}};
  co_return Result<>{};
}

// ---- Without a token

Task<Result<>> SessionRoutes::log_in(Session& session) {
  session.action = "login";
  session.user = session.body.user;
  const std::string device = accounts_.digest(session.body.device);
  if (accounts_.find(session.user).knows_device(device)) session.known_client = device;
  CO_TRYV(co_await verify_password(session));
  co_return co_await edit_and_add_login(session,
                                        [&](Account& account) { return use_code(session, account); });
}

// An invitation is too long to guess, so wrong ones are not counted.
Task<Result<>> SessionRoutes::inspect_invitation(Session& session) {
  CO_TRY(const std::string user, accounts_.find_invited(session.body.invitation));
  session.response = JsonObject{{"User", user}, {"ExpiresAt", rfc3339(accounts_.find(user).invited_until)}};
  co_return Result<>{};
}

Task<Result<>> SessionRoutes::accept_invitation(Session& session) {
  session.action = "invitation accept";
  CO_TRY(session.user, accounts_.find_invited(session.body.invitation));
  CO_TRYV(check_new_password(session.body.password));
  CO_TRY(const PasswordHash hash, co_await hash_new_password(session.body.password));
  co_return co_await edit_and_add_login(session, [&](Account& account) -> Result<> {
    if (!account.is_invited(accounts_.digest(session.body.invitation), deps_.loop.wall_now()))
      return invalid_invitation();
    account.set_password(hash);
    account.totp_secret.clear();
    return {};
  });
}

// ---- With a token

Task<Result<>> SessionRoutes::inspect_account(Session& session) {
  const Account account = accounts_.find(session.user);
  JsonArray logins = describe_logins(session.user, account, deps_.loop.wall_now());
  for (Json& login : logins) {
    const bool is_current = str(login.at("ID")) == session.identity->login_id;
    login.get_object()["Current"] = is_current;
  }
  session.response =
      JsonObject{{"User", session.user}, {"TOTP", !account.totp_secret.empty()}, {"Logins", logins}};
  co_return Result<>{};
}

Task<Result<>> SessionRoutes::change_password(Session& session) {
  session.action = "password change";
  CO_TRYV(check_new_password(session.body.new_password));
  CO_TRYV(co_await verify_password(session));
  CO_TRY(const PasswordHash hash, co_await hash_new_password(session.body.new_password));
  co_return co_await edit_and_add_login(session, [&hash](Account& account) -> Result<> {
    account.set_password(hash);
    return {};
  });
}

// The browser makes the secret, so that no response ever has one.
Task<Result<>> SessionRoutes::add_totp(Session& session) {
  session.action = "totp add";
  CO_TRYV(decode_totp_secret(session.body.secret));
  CO_TRYV(co_await verify_password(session));
  co_return co_await edit(session, [&](Account& account) -> Result<> {
    if (!account.totp_secret.empty()) return fail(Code::kConflict, "the account has TOTP already");
    account.totp_secret = session.body.secret;
    account.totp_step = 0;
    TRYV(use_code(session, account));
    std::erase_if(account.logins, [&](const Login& login) { return login.id != session.identity->login_id; });
    return {};
  });
}

Task<Result<>> SessionRoutes::remove_totp(Session& session) {
  session.action = "totp remove";
  CO_TRYV(co_await verify_password(session));
  co_return co_await edit(session, [&](Account& account) -> Result<> {
    TRYV(use_code(session, account));
    account.totp_secret.clear();
    return {};
  });
}

}  // namespace panal::login
