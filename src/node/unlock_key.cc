#include "node/unlock_key.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr std::string_view kUnlockKeyPrefix = "SWMKEY-1-";
static constexpr size_t kUnlockKeyBytes = 32, kUnlockKeyDigits = 43;

static std::string format_unlock_key(std::string_view bytes) {
  return std::string(kUnlockKeyPrefix) +
         base64_encode(bytes).substr(0, kUnlockKeyDigits);  // Without padding.
}

std::string make_unlock_key(Entropy& entropy) { return format_unlock_key(entropy.bytes(kUnlockKeyBytes)); }

Result<std::string> parse_unlock_key(const std::string& input) {
  const auto invalid = [] { return fail(Code::kInvalid, "invalid key string"); };
  std::string text;
  // Keep only printable ASCII, which drops whitespace and a byte order mark.
  for (const char c : input)
    if (c > ' ' && c < 127) text += c;
  if (text.size() < kUnlockKeyPrefix.size() ||
      lower(text.substr(0, kUnlockKeyPrefix.size())) != lower(kUnlockKeyPrefix))
    return invalid();
  text.erase(0, kUnlockKeyPrefix.size());
  while (text.ends_with('=')) text.pop_back();
  const auto bytes = base64_decode(text);
  if (text.size() != kUnlockKeyDigits || !bytes || bytes->size() != kUnlockKeyBytes) return invalid();
  return format_unlock_key(*bytes);
}

}  // namespace panal
