// Encodes and parses join tokens in Docker's format, "SWMTKN-1-<digest>-<secret>". The digest is the SHA-256
// of the root CA certificate as 50 digits in base 36, and the secret has 25 digits.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

struct JoinToken {
  std::string fingerprint, secret;  // the fingerprint is in hex
};
std::string make_join_token(const std::string& fingerprint, const std::string& secret);
// Fails with kInvalid if `text` is not a join token.
Result<JoinToken> parse_join_token(const std::string& text);
// Returns Docker's error for a token that is missing or has the wrong secret.
Error join_token_required_error();

}  // namespace panal
