// What a user needs for the web UI: a password, and the logins that it has led to. Each account is the stored
// object "account.NAME". Of tokens, invitations and devices, it has only the SHA-256 in hex.
#pragma once
#include "io/login_crypto.h"
#include "model/users.h"
#include "store/objects.h"

namespace panal::login {

inline constexpr const char* kAccountObjectPrefix = "account.";
constexpr Duration kLoginLifetime = 30 * 24h;
constexpr Duration kInvitationLifetime = 24h;
constexpr size_t kMaxLogins = 32;  // of one user, and as many devices; a further one replaces the oldest
constexpr size_t kMinPasswordCharacters = 12, kMaxPasswordBytes = 256;

// The web UI receives the names of these reasons.
inline constexpr ErrorReason kWrongPassword{"wrong-password"};
inline constexpr ErrorReason kWeakPassword{"weak-password"};
inline constexpr ErrorReason kInvalidInvitation{"invalid-invitation"};

struct PasswordHash {
  std::string salt = {}, digest = {};  // in hex; the digest is empty without a password
  ScryptCost cost = {};
  bool operator==(const PasswordHash&) const = default;
};
template <class A>
void fields(A& a, PasswordHash& hash) {
  a("Salt", hash.salt);
  a("Scrypt", hash.digest);
  a("N", hash.cost.n);
  a("R", hash.cost.r);
  a("P", hash.cost.p);
}

struct Login {
  std::string id = {}, token_digest = {};
  WallTime created = {}, expires = {};
  std::string address = {}, browser = {};
};
template <class A>
void fields(A& a, Login& login) {
  a("ID", login.id);
  a("Token", login.token_digest);
  time_field(a, "Created", login.created);
  time_field(a, "Expires", login.expires);
  a("Address", login.address);
  a("Browser", login.browser);
}

struct Account {
  // An older manager removes a user without the account, which must not pass to a new user of that name.
  WallTime user_created = {};
  PasswordHash password = {};
  std::string totp_secret = {};  // in Base32
  int64_t totp_step = 0;         // of the last accepted code
  std::string invitation_digest = {};
  WallTime invited_until = {};
  std::vector<Login> logins = {};                // oldest first
  std::vector<std::string> device_digests = {};  // of the browsers that have logged in, oldest first

  // Returns null if there is no such login, or if it has expired.
  const Login* find_login(const std::string& token_digest, WallTime now) const;
  bool is_invited(const std::string& digest, WallTime now) const;
  bool knows_device(const std::string& digest) const;
  void add_login(Login login, const std::string& device_digest);
  // Ends everything that the previous password or an invitation has made possible.
  void set_password(PasswordHash hash);
  void withdraw_invitation();
};
template <class A>
void fields(A& a, Account& account) {
  optional_time_field(a, "UserCreated", account.user_created);
  a("Password", account.password);
  a.opt("TOTPSecret", account.totp_secret);
  a.opt("TOTPStep", account.totp_step);
  a.opt("Invitation", account.invitation_digest);
  optional_time_field(a, "InvitedUntil", account.invited_until);
  a.opt("Logins", account.logins);
  a.opt("Devices", account.device_digests);
}

// An account that is missing or cannot be read is empty: it lets no one in, and an invitation replaces it.
Account read_account(const ObjectTable& objects, const ApiUser& user);
// Returns the user for whom the invitation is valid.
Result<std::string> find_invited_user(const ObjectTable& objects, const UserDocument& users,
                                      const std::string& digest, WallTime now);
std::unexpected<Error> invalid_invitation();
Result<> check_new_password(std::string_view password);

// A token is "USER.SECRET", so that its check reads only one account.
std::string make_token(const std::string& user, const std::string& secret);
std::string user_of_token(const std::string& token);

// The body of every request below /session. Each route uses some of the fields.
struct SessionRequest {
  std::string user, password, new_password, code, secret, device, invitation;
};
template <class A>
void fields(A& a, SessionRequest& request) {
  a("User", request.user);
  a("Password", request.password);
  a("NewPassword", request.new_password);
  a("Code", request.code);
  a("Secret", request.secret);
  a("Device", request.device);
  a("Invitation", request.invitation);
}

}  // namespace panal::login
