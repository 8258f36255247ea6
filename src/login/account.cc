#include "login/account.h"

#include <fmt/core.h>

#include <algorithm>

#include "web/request_guard.h"

namespace panal::login {

const Login* Account::find_login(const std::string& token_digest, WallTime now) const {
  for (const Login& login : logins)
    if (web::secrets_match(login.token_digest, token_digest) && now < login.expires) return &login;
  return nullptr;
}

bool Account::is_invited(const std::string& digest, WallTime now) const {
  return web::secrets_match(invitation_digest, digest) && now < invited_until;
}

bool Account::knows_device(const std::string& digest) const {
  return std::ranges::count(device_digests, digest) > 0;
}

void Account::add_login(Login login, const std::string& device_digest) {
  std::erase_if(logins, [&login](const Login& earlier) { return earlier.expires <= login.created; });
  logins.push_back(std::move(login));
  if (logins.size() > kMaxLogins) logins.erase(logins.begin());

  std::erase(device_digests, device_digest);
  device_digests.push_back(device_digest);
  if (device_digests.size() > kMaxLogins) device_digests.erase(device_digests.begin());
}

void Account::set_password(PasswordHash hash) {
  password = std::move(hash);
  logins.clear();
  device_digests.clear();
  withdraw_invitation();
}

void Account::withdraw_invitation() {
  invitation_digest.clear();
  invited_until = {};
}

Account read_account(const ObjectTable& objects, const ApiUser& user) {
  if (const auto found = objects.find(kAccountObjectPrefix + user.name); found != objects.end())
    if (auto account = decode_stored_object<Account>(found->second);
        account && account->user_created == user.created)
      return std::move(*account);
  return {.user_created = user.created};
}

std::unexpected<Error> invalid_invitation() {
  return fail(Code::kNotFound, kInvalidInvitation,
              "this link has been used or has expired: ask an admin for a new one");
}

Result<std::string> find_invited_user(const ObjectTable& objects, const UserDocument& users,
                                      const std::string& digest, WallTime now) {
  for (const auto& [name, user] : users.users) {
    const auto found = objects.find(kAccountObjectPrefix + name);
    // Anyone can ask, so a wrong invitation must not cause every account to be decoded.
    if (found == objects.end() || !found->second.text.contains(digest)) continue;
    if (read_account(objects, user).is_invited(digest, now)) return name;
  }
  return invalid_invitation();
}

Result<> check_new_password(std::string_view password) {
  const auto starts_character = [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0) != 0x80; };
  const auto characters = static_cast<size_t>(std::ranges::count_if(password, starts_character));
  if (characters >= kMinPasswordCharacters && password.size() <= kMaxPasswordBytes) return {};
  return fail(Code::kInvalid, kWeakPassword,
              fmt::format("a password needs at least {} characters, and can have at most {} bytes",
                          kMinPasswordCharacters, kMaxPasswordBytes));
}

std::string make_token(const std::string& user, const std::string& secret) { return user + "." + secret; }

std::string user_of_token(const std::string& token) { return token.substr(0, token.rfind('.')); }

}  // namespace panal::login
