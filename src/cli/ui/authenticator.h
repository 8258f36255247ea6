// Who may use the page: what the terminal shows is typed once and becomes a token, which every request
// carries.
#pragma once
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace panal::cli {

/// Letters and digits for typing, 5 bits each; none looks like another.
std::string random_typable_key(size_t length);
bool is_typable_key(std::string_view text, size_t length);
/// Takes as long for a text that is nearly right as for any other. Nothing is the same as an empty secret.
bool secrets_match(std::string_view secret, std::string_view given);

class Authenticator {
 public:
  static constexpr int kMaxAttempts = 5;      // a code of 40 bits is not found by guessing so often
  static constexpr size_t kMaxSessions = 32;  // more browsers than that: the oldest has to enter again

  /// 8 letters and digits, for typing. The one before no longer counts.
  std::string new_code();
  /// For the file that opens the browser: too long to be guessed, so wrong ones cost nobody a try.
  std::string new_key();

  /// The token for a code in any letter case, with or without dashes and spaces.
  std::optional<std::string> log_in_with_code(std::string_view typed);
  std::optional<std::string> log_in_with_key(std::string_view key);
  /// Whether there is one that nobody has used, or guessed at too often.
  bool has_code() const { return !code_.empty(); }
  bool is_valid_token(std::string_view token) const;

 private:
  std::string new_token();

  std::string code_, key_;
  int attempts_left_ = 0;
  std::deque<std::string> tokens_;
};

}  // namespace panal::cli
