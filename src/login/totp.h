// Time-based one-time passwords (RFC 6238) as authenticator apps make them: SHA-1, 6 digits, 30 seconds.
#pragma once
#include "login/account.h"

namespace panal::login {

inline constexpr ErrorReason kCodeRequired{"code-required"};
inline constexpr ErrorReason kWrongCode{"wrong-code"};

// Returns the key of a secret, which has 32 to 64 digits of Base32 in capitals, without padding.
Result<std::string> decode_totp_secret(std::string_view secret);
std::string totp_code(const LoginCrypto& crypto, const std::string& key, int64_t step);
// Accepts the code of the current, the previous or the next step, but none up to the last accepted one. An
// account without a secret needs no code.
Result<> use_totp_code(const LoginCrypto& crypto, Account& account, std::string code, WallTime now);

}  // namespace panal::login
