// Authenticates browsers for the web UI. A browser exchanges a single-use access code or login key for a
// session token, which it sends with every request. Tokens are kept only in memory.
#pragma once
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace panal::cli {

// Returns random letters and digits with 5 bits of entropy each. The alphabet has no look-alike characters.
std::string random_typable_key(size_t length);
bool is_typable_key(std::string_view text, size_t length);

class Authenticator {
 public:
  static constexpr int kMaxAttempts = 5;      // too few to guess a 40-bit code
  static constexpr size_t kMaxSessions = 32;  // a further login evicts the oldest session

  // Returns a new code of 8 characters and invalidates the previous one.
  std::string new_code();
  // Returns a key for the browser launcher. It is too long to guess, so a wrong key does not count as an
  // attempt.
  std::string new_key();

  // Returns a token if the code matches, ignoring letter case, dashes and spaces.
  std::optional<std::string> log_in_with_code(std::string_view typed);
  std::optional<std::string> log_in_with_key(std::string_view key);
  // Whether a code is valid: it has been neither used nor invalidated by wrong attempts.
  bool has_code() const { return !code_.empty(); }
  bool is_valid_token(std::string_view token) const;

 private:
  std::string new_token();

  std::string code_, key_;
  int attempts_left_ = 0;
  std::deque<std::string> tokens_;
};

}  // namespace panal::cli
