// Reads and changes the accounts of the users, and the settings of the web UI.
#pragma once
#include "api/api.h"
#include "login/account.h"
#include "login/web_settings.h"
#include "node/object_store.h"

namespace panal::login {

// Whom a valid token belongs to.
struct Identity {
  std::string user, login_id, token_digest;
};

class Accounts {
 public:
  Accounts(ApiDeps& deps, ObjectStore& objects, const LoginCrypto& crypto)
      : deps_(deps), objects_(objects), crypto_(crypto) {}

  const LoginCrypto& crypto() const { return crypto_; }
  std::string digest(const std::string& secret) const { return hex(crypto_.sha256(secret)); }
  std::string new_secret() { return hex(deps_.entropy.bytes(32)); }

  // Waits for all acknowledged writes, and fails with kUnavailable unless the web UI is on.
  Task<Result<>> catch_up();
  // Fails with kUnauthorized only if the token is known to be invalid.
  Task<Result<Identity>> identify(std::string token);
  bool is_logged_in(const Identity& identity) const;
  // The account of an unknown user is empty.
  Account find(const std::string& user) const;
  Result<std::string> find_invited(const std::string& invitation) const;
  // `change` is repeated if another write comes first.
  Task<Result<>> edit(std::string user, std::function<Result<>(Account&)> change);
  Task<Result<>> end_login(std::string user, std::string id);

  Result<WebSettings> settings() const { return objects_.get<WebSettings>(); }
  struct EnableOptions {
    uint16_t port = 0;
    std::string host, acme_thumbprint;  // empty without a name
    std::set<std::string> addresses;
  };
  // Keeps the certificate unless it is about to expire. Settings that cannot be read are replaced.
  Task<Result<>> enable(EnableOptions options);
  bool is_renewal_due(const WebSettings& settings) const;
  Task<Result<>> renew_certificate(std::set<std::string> addresses);
  // Also ends all logins and invitations, and frees the host name for routes.
  Task<Result<>> disable();

 private:
  Result<> renew_if_due(WebSettings& settings, const std::set<std::string>& addresses) const;

  ApiDeps& deps_;
  ObjectStore& objects_;
  const LoginCrypto& crypto_;
};

// Describes the logins that have not expired, without their tokens.
JsonArray describe_logins(const std::string& user, const Account& account, WallTime now);

}  // namespace panal::login
