#include "cli/ui/authenticator.h"

#include <sys/random.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"

namespace panal::cli {

static std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  CHECK(::getrandom(out.data(), count, 0) == static_cast<ssize_t>(count));
  return out;
}

bool is_same_secret(std::string_view secret, std::string_view given) {
  if (secret.empty() || secret.size() != given.size()) return false;
  unsigned char difference = 0;
  for (size_t i = 0; i < secret.size(); ++i)
    difference = static_cast<unsigned char>(difference | (secret[i] ^ given[i]));
  return difference == 0;
}

static constexpr std::string_view kSigns = "23456789ABCDEFGHJKLMNPQRSTUVWXYZ";
static_assert(kSigns.size() == 32);

bool is_typed_key(std::string_view text, size_t length) {
  return text.size() == length && text.find_first_not_of(kSigns) == text.npos;
}

std::string typed_key(size_t length) {
  std::string out;
  for (const char byte : random_bytes(length)) out += kSigns[static_cast<unsigned char>(byte) % 32];
  return out;
}

std::string Entrance::new_code() {
  code_ = typed_key(8);
  tries_ = kTries;
  return code_;
}

std::string Entrance::new_key() { return key_ = hex(random_bytes(32)); }

std::string Entrance::new_token() {
  tokens_.push_back(hex(random_bytes(32)));
  if (tokens_.size() > kSessions) tokens_.pop_front();
  return tokens_.back();
}

std::optional<std::string> Entrance::enter_by_code(std::string_view typed) {
  std::string plain = upper(typed);
  std::erase_if(plain, [](char c) { return c == ' ' || c == '-'; });
  if (is_same_secret(code_, plain)) {
    code_.clear();
    return new_token();
  }
  if (--tries_ <= 0) code_.clear();
  return std::nullopt;
}

std::optional<std::string> Entrance::enter_by_key(std::string_view key) {
  if (!is_same_secret(key_, key)) return std::nullopt;
  key_.clear();
  return new_token();
}

bool Entrance::knows(std::string_view token) const {
  return std::ranges::any_of(tokens_, [&](const std::string& known) { return is_same_secret(known, token); });
}

}  // namespace panal::cli
