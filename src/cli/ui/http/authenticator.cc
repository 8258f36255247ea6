#include "cli/ui/http/authenticator.h"

#include <sys/random.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "web/request_guard.h"

namespace panal::cli {

static std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  CHECK(::getrandom(out.data(), count, 0) == static_cast<ssize_t>(count));
  return out;
}

static constexpr std::string_view kKeyAlphabet = "23456789ABCDEFGHJKLMNPQRSTUVWXYZ";
static_assert(kKeyAlphabet.size() == 32);

bool is_typable_key(std::string_view text, size_t length) {
  return text.size() == length && text.find_first_not_of(kKeyAlphabet) == text.npos;
}

std::string random_typable_key(size_t length) {
  std::string out;
  for (const char byte : random_bytes(length)) out += kKeyAlphabet[static_cast<unsigned char>(byte) % 32];
  return out;
}

std::string Authenticator::new_code() {
  code_ = random_typable_key(8);
  attempts_left_ = kMaxAttempts;
  return code_;
}

std::string Authenticator::new_key() { return key_ = hex(random_bytes(32)); }

std::string Authenticator::new_token() {
  tokens_.push_back(hex(random_bytes(32)));
  if (tokens_.size() > kMaxSessions) tokens_.pop_front();
  return tokens_.back();
}

std::optional<std::string> Authenticator::log_in_with_code(std::string_view typed) {
  std::string normalized = upper(typed);
  std::erase_if(normalized, [](char c) { return c == ' ' || c == '-'; });
  if (web::secrets_match(code_, normalized)) {
    code_.clear();
    return new_token();
  }
  if (--attempts_left_ <= 0) code_.clear();
  return std::nullopt;
}

std::optional<std::string> Authenticator::log_in_with_key(std::string_view key) {
  if (!web::secrets_match(key_, key)) return std::nullopt;
  key_.clear();
  return new_token();
}

bool Authenticator::is_valid_token(std::string_view token) const {
  return std::ranges::any_of(tokens_,
                             [&](const std::string& issued) { return web::secrets_match(issued, token); });
}

}  // namespace panal::cli
