#include "api/login/accounts.h"

#include "api/access/user_directory.h"
#include "swarm/http_ingress/reserved_host.h"

namespace panal::login {

// Apple's systems reject a certificate that is valid for more than 825 days.
static constexpr Duration kWebCertificateLifetime = 800 * 24h;
static constexpr Duration kWebCertificateRenewal = 30 * 24h;

Task<Result<>> Accounts::catch_up() {
  // The cause may name nodes, and anyone can get this far.
  if (!co_await deps_.users->catch_up())
    co_return fail(Code::kUnavailable,
                   "this server cannot check logins now: run \"panal doctor\" on it to see why");
  if (!settings().value_or(WebSettings{}).is_enabled) co_return fail(Code::kUnavailable, "the web UI is off");
  co_return Result<>{};
}

Task<Result<Identity>> Accounts::identify(std::string token) {
  const Error invalid{Code::kUnauthorized, "not logged in"};
  if (token.empty()) co_return fail(invalid);
  CO_TRYV(co_await catch_up());
  const std::string user = user_of_token(token);
  const Account account = find(user);
  const Login* login = account.find_login(digest(token), deps_.loop.wall_now());
  if (!login) co_return fail(invalid);
  co_return Identity{user, login->id, login->token_digest};
}

bool Accounts::is_logged_in(const Identity& identity) const {
  return find(identity.user).find_login(identity.token_digest, deps_.loop.wall_now()) != nullptr;
}

Account Accounts::find(const std::string& user) const {
  const ApiUser* found = deps_.users->current().find(user);
  return found ? read_account(objects_.table(), *found) : Account{};
}

Result<std::string> Accounts::find_invited(const std::string& invitation) const {
  return find_invited_user(objects_.table(), deps_.users->current(), digest(invitation),
                           deps_.loop.wall_now());
}

Task<Result<>> Accounts::edit(std::string user, std::function<Result<>(Account&)> change) {
  CO_TRYV(co_await deps_.users->catch_up());
  co_return co_await objects_.edit_all([&](ObjectEdit& objects) -> Result<> {
    if (!deps_.users->current().find(user)) return fail(Code::kNotFound, "user " + user + " not found");
    Account account = find(user);
    TRYV(change(account));
    objects.put_text(kAccountObjectPrefix + user, encode_json(account));
    return {};
  });
}

Task<Result<>> Accounts::end_login(std::string user, std::string id) {
  return edit(std::move(user), [id = std::move(id)](Account& account) -> Result<> {
    if (std::erase_if(account.logins, [&id](const Login& login) { return login.id == id; }) > 0) return {};
    return fail(Code::kNotFound, "login " + id + " not found");
  });
}

// ---- Settings

bool Accounts::is_renewal_due(const WebSettings& settings) const {
  return settings.is_enabled && settings.expires < deps_.loop.wall_now() + kWebCertificateRenewal;
}

Result<> Accounts::renew_if_due(WebSettings& settings, const std::set<std::string>& addresses) const {
  if (!is_renewal_due(settings)) return {};
  const WallTime now = deps_.loop.wall_now();
  settings.expires = now + kWebCertificateLifetime;
  TRY(KeyPair pair, crypto_.create_certificate(addresses, now, settings.expires));
  settings.certificate = std::move(pair.certificate);
  settings.key = std::move(pair.key);
  return {};
}

Task<Result<>> Accounts::renew_certificate(std::set<std::string> addresses) {
  return objects_.edit<WebSettings>([this, addresses = std::move(addresses)](WebSettings& settings) {
    return renew_if_due(settings, addresses);
  });
}

Task<Result<>> Accounts::enable(EnableOptions options) {
  co_return co_await objects_.edit_all([&](ObjectEdit& objects) -> Result<> {
    WebSettings settings = objects.get<WebSettings>().value_or(WebSettings{});
    settings.is_enabled = true;
    settings.port = options.port;
    settings.host = options.host;
    TRYV(renew_if_due(settings, options.addresses));
    objects.put(settings);
    if (options.host.empty()) {
      objects.remove(ReservedHost::kObjectId);
      return {};
    }
    const WallTime now = deps_.loop.wall_now();
    TRY(const KeyPair placeholder, crypto_.create_certificate({}, now, now + kWebCertificateLifetime));
    objects.put(ReservedHost{options.host, options.port, options.acme_thumbprint,
                             placeholder.certificate + placeholder.key, now});
    return {};
  });
}

Task<Result<>> Accounts::disable() {
  CO_TRYV(co_await objects_.catch_up());
  co_return co_await objects_.edit_all([](ObjectEdit& objects) -> Result<> {
    if (!objects.find(WebSettings::kObjectId)) return {};
    WebSettings settings = objects.get<WebSettings>().value_or(WebSettings{});
    settings.is_enabled = false;
    objects.put(settings);
    objects.remove(ReservedHost::kObjectId);
    for (const std::string& id : objects.ids_with_prefix(kAccountObjectPrefix)) {
      auto account = decode_stored_object<Account>(*objects.find(id));
      if (!account) continue;
      account->logins.clear();
      account->withdraw_invitation();
      objects.put_text(id, encode_json(*account));
    }
    return {};
  });
}

JsonArray describe_logins(const std::string& user, const Account& account, WallTime now) {
  JsonArray out;
  for (const Login& login : account.logins)
    if (now < login.expires)
      out.push_back(JsonObject{{"ID", login.id},
                               {"User", user},
                               {"CreatedAt", rfc3339(login.created)},
                               {"ExpiresAt", rfc3339(login.expires)},
                               {"Address", login.address},
                               {"Browser", login.browser}});
  return out;
}

}  // namespace panal::login
