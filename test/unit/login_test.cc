// Tests the decisions of the web UI's login with the real cryptography.
#include <doctest/doctest.h>

#include "login/password_hasher.h"
#include "login/throttle.h"
#include "login/totp.h"
#include "sys/loop/asio_loop.h"
#include "sys/tls/openssl_login_crypto.h"

namespace panal::login {

static constexpr const char* kRfcSecret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";

TEST_CASE("login: hashes and codes match the vectors of RFC 7914 and RFC 6238") {
  const auto crypto = make_openssl_login_crypto();
  CHECK(hex(crypto->scrypt("", "", {16, 1, 1}).value()).starts_with("77d6576238657b203b19ca42c18a0497"));
  CHECK(!crypto->scrypt("", "", {uint64_t{1} << 30, 8, 1}));
  const std::string key = decode_totp_secret(kRfcSecret).value();
  CHECK(key == "12345678901234567890");
  CHECK(totp_code(*crypto, key, 59 / 30) == "287082");
  CHECK(totp_code(*crypto, key, 1111111109 / 30) == "081804");
  for (const char* secret : {"", "GEZDGNBV", "gezdgnbvgy3tqojqgezdgnbvgy3tqojq"})
    CHECK(!decode_totp_secret(secret));
}

TEST_CASE("login: a code works once, and only near its time") {
  const auto crypto = make_openssl_login_crypto();
  Account account{.totp_secret = kRfcSecret};
  const WallTime now(1111111109s);
  CHECK(use_totp_code(*crypto, account, "", now).error().is(kCodeRequired));
  CHECK(use_totp_code(*crypto, account, "081804", now + 60s).error().is(kWrongCode));
  CHECK(use_totp_code(*crypto, account, "081804", now - 60s).error().is(kWrongCode));
  CHECK(use_totp_code(*crypto, account, "081 804", now + 30s));
  CHECK(use_totp_code(*crypto, account, "081804", now).error().is(kWrongCode));
}

TEST_CASE("login: logins and invitations expire, and their number is limited") {
  const WallTime now(1000h);
  Account account{.invitation_digest = "link", .invited_until = now + 1h};
  CHECK(account.is_invited("link", now));
  CHECK(!account.is_invited("link", now + 1h));
  for (size_t i = 0; i <= kMaxLogins; ++i)
    account.add_login({.token_digest = std::to_string(i), .created = now, .expires = now + 1h},
                      std::to_string(i));
  CHECK(!account.find_login("0", now));
  CHECK(!account.knows_device("0"));
  CHECK(account.find_login("1", now));
  CHECK(!account.find_login("1", now + 1h));
  CHECK(check_new_password("ñandúñandúñ").error().is(kWeakPassword));
  CHECK(check_new_password("ñandúñandúña"));
  CHECK(!check_new_password(std::string(257, 'x')));
}

TEST_CASE("login: neither a damaged account nor that of an earlier user with the name lets anyone in") {
  const ApiUser user{.name = "ana", .created = WallTime(1h)};
  const std::string text = encode_json(Account{.user_created = user.created, .password = {.digest = "ab"}});
  ObjectTable objects{{"account.ana", make_stored_object("account.ana", text)}};
  CHECK(read_account(objects, user).password.digest == "ab");
  CHECK(read_account(objects, {.name = "ana", .created = WallTime(2h)}).password.digest.empty());
  objects["account.ana"] = make_damaged_object("account.ana", text);
  CHECK(read_account(objects, user).password.digest.empty());
}

TEST_CASE("login: an address has ten attempts and then one a minute, and successes are free") {
  Throttle throttle;
  const MonoTime now(1h);
  for (int i = 0; i < 100; ++i) throttle.refund(throttle.try_password_of_stranger("2001:db8::1", "ana", now));
  for (int i = 0; i < 10; ++i) {
    const std::string number = std::to_string(i);
    CHECK(throttle.try_password_of_stranger("2001:db8::" + number, "user" + number, now).wait <= 0s);
  }
  CHECK(throttle.try_password_of_stranger("2001:db8::ff", "ana", now).wait == 1min);
  CHECK(throttle.try_password_of_stranger("2001:db8:0:1::1", "ana", now).wait <= 0s);
  CHECK(throttle.try_password_of_stranger("2001:db8::ff", "ana", now + 1min).wait <= 0s);
  (void)throttle.try_password_of_known("laptop", now + 2h);
  CHECK(throttle.size() == 1);
}

TEST_CASE("login: an attack on an account slows its sources, but not the owner") {
  Throttle throttle;
  const MonoTime now(1h);
  for (int i = 0; i < 200; ++i)
    (void)throttle.try_password_of_stranger("192.0.2." + std::to_string(i), "ana", now);
  CHECK(throttle.try_password_of_stranger("192.0.2.199", "ana", now).wait == 6min);
  CHECK(throttle.try_password_of_stranger("198.51.100.1", "ana", now).wait <= 0s);
  CHECK(throttle.try_password_of_known("laptop", now).wait <= 0s);
  for (int i = 0; i < 10; ++i) CHECK(throttle.try_code("ana", now).wait <= 0s);
  CHECK(throttle.try_code("ana", now).wait == 5min);
}

TEST_CASE("login: a known client passes the strangers that wait for a hash, whose number is limited") {
  using Priority = PasswordHasher::Priority;
  AsioLoop loop;
  const auto crypto = make_openssl_login_crypto();
  PasswordHasher hasher(loop, *crypto);
  std::string outcomes;
  const auto attempt = [&](Priority priority) -> Task<void> {
    const auto hash = co_await hasher.hash("password", {.cost = {16, 1, 1}}, priority);
    outcomes += !hash ? '-' : priority == Priority::kKnown ? 'K' : 's';
    if (outcomes.size() == 20) loop.stop();
  };
  Scope scope;
  for (int i = 0; i < 19; ++i) scope.spawn(attempt(Priority::kStranger));
  scope.spawn(attempt(Priority::kKnown));
  loop.run();
  CHECK(outcomes == "--sK" + std::string(16, 's'));
}

}  // namespace panal::login
