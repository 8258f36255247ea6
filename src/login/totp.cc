#include "login/totp.h"

#include <fmt/core.h>

#include "web/request_guard.h"

namespace panal::login {

static constexpr Duration kTotpStep = 30s;
static constexpr std::string_view kBase32Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

Result<std::string> decode_totp_secret(std::string_view secret) {
  if (secret.size() < 32 || secret.size() > 64 || secret.find_first_not_of(kBase32Digits) != secret.npos)
    return fail(Code::kInvalid, "a TOTP secret must have 32 to 64 digits of Base32");
  std::string key;
  uint32_t bits = 0;
  int bit_count = 0;
  for (const char digit : secret) {
    bits = bits << 5 | static_cast<uint32_t>(kBase32Digits.find(digit));
    bit_count += 5;
    if (bit_count < 8) continue;
    bit_count -= 8;
    key += static_cast<char>(bits >> bit_count);
  }
  return key;
}

// RFC 4226, section 5.3
std::string totp_code(const LoginCrypto& crypto, const std::string& key, int64_t step) {
  std::string counter;
  for (int shift = 56; shift >= 0; shift -= 8) counter += static_cast<char>(step >> shift);
  const std::string digest = crypto.hmac_sha1(key, counter);
  uint32_t number = 0;
  for (const char byte : digest.substr(static_cast<size_t>(digest.back() & 0xf), 4))
    number = number << 8 | static_cast<unsigned char>(byte);
  return fmt::format("{:06}", (number & 0x7fffffff) % 1'000'000);
}

Result<> use_totp_code(const LoginCrypto& crypto, Account& account, std::string code, WallTime now) {
  if (account.totp_secret.empty()) return {};
  std::erase(code, ' ');
  if (code.empty()) return fail(Code::kForbidden, kCodeRequired, "enter the code of your authenticator app");
  TRY(const std::string key, decode_totp_secret(account.totp_secret));
  const int64_t current = now.time_since_epoch() / kTotpStep;
  for (int64_t step = current - 1; step <= current + 1; ++step) {
    if (step <= account.totp_step || !web::secrets_match(totp_code(crypto, key, step), code)) continue;
    account.totp_step = step;
    return {};
  }
  return fail(Code::kForbidden, kWrongCode, "the code is wrong, or has been used already");
}

}  // namespace panal::login
