// Handles the requests below /session, with which people log in and manage their own account. Only the web
// UI's port serves them. They never reach a handler of the API.
#pragma once
#include "api/login/accounts.h"
#include "login/password_hasher.h"
#include "login/throttle.h"

namespace panal::login {

class SessionRoutes {
 public:
  SessionRoutes(ApiDeps& deps, Accounts& accounts)
      : deps_(deps), accounts_(accounts), hasher_(deps.loop, accounts.crypto()) {}

  // Whether the request is one of those that lead to a token.
  static bool is_public(const HttpRequest& request);
  // `identity` is null if and only if the request is public.
  Task<void> handle(HttpExchange& http, const Identity* identity);

 private:
  struct Session;
  using Change = std::function<Result<>(Account&)>;

  Task<Result<>> route(Session& session);
  Task<Result<>> log_in(Session& session);
  Task<Result<>> inspect_invitation(Session& session);
  Task<Result<>> accept_invitation(Session& session);
  Task<Result<>> inspect_account(Session& session);
  Task<Result<>> change_password(Session& session);
  Task<Result<>> add_totp(Session& session);
  Task<Result<>> remove_totp(Session& session);

  Task<Result<>> verify_password(Session& session);
  Task<Result<PasswordHash>> hash_new_password(std::string password);
  Result<> use_code(Session& session, Account& account);
  Task<Result<>> edit(Session& session, Change change);
  Task<Result<>> edit_and_add_login(Session& session, Change change);

  ApiDeps& deps_;
  Accounts& accounts_;
  PasswordHasher hasher_;
  Throttle throttle_;
};

}  // namespace panal::login
